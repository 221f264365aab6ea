{{- define "plumbline.serve.env" -}}
{{ include "plumbline.server.env" . }}
- { name: PLUMBLINE_LISTEN, value: "0.0.0.0:8080" }
- { name: PLUMBLINE_PUBLIC_URL, value: {{ quote .Values.publicUrl }} }
{{- $service := printf "http://%s.%s.svc:%d" (include "plumbline.name" .) .Release.Namespace (int .Values.service.port) }}
- { name: PLUMBLINE_CALLBACK_URL, value: {{ .Values.executor.callbackUrl | default $service | quote }} }
- { name: PLUMBLINE_POOL_SIZE, value: {{ int .Values.database.poolSize | quote }} }
{{- $store := .Values.objectStore }}
{{- $prefixes := dict "s3" "s3://" "gcs" "gs://" "azure" (printf "azblob://%v/" $store.storageAccount) }}
- { name: PLUMBLINE_BLOBS, value: {{ print (get $prefixes ($store.provider | default "s3")) $store.bucket | quote }} }
{{- with .Values.objectStore.endpoint }}
- { name: PLUMBLINE_BLOBS_ENDPOINT, value: {{ quote . }} }
- { name: PLUMBLINE_BLOBS_REGION, value: {{ quote $.Values.objectStore.region }} }
{{- else }}
- { name: AWS_REGION, value: {{ quote .Values.objectStore.region }} }
{{- end }}
{{ include "plumbline.launcher.env" . }}
{{- with .Values.server.trustedProxies }}
- { name: PLUMBLINE_TRUSTED_PROXIES, value: {{ join "," . | quote }} }
{{- end }}
{{- with .Values.privateNetworks }}
- { name: PLUMBLINE_PRIVATE_NETWORKS, value: {{ join "," . | quote }} }
{{- end }}
{{- if (.Values.watchdog).enabled }}
- { name: PLUMBLINE_WATCHDOG_SERVICE_URL, value: {{ printf "http://%s-watchdog.%s.svc" (include "plumbline.name" .) .Release.Namespace | quote }} }
{{- end }}
- { name: TMPDIR, value: /tmp }
{{ include "plumbline.caBundleEnv" . }}
{{- end -}}

{{- if not (include "plumbline.isAgent" .) }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "plumbline.name" . }}
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "plumbline.labels" . | nindent 4 }}
  annotations:
    checkov.io/skip1: CKV_K8S_11=A CPU limit would throttle requests while the node has idle cores
    checkov.io/skip2: CKV_K8S_38=The server creates executor Jobs with its service account token
spec:
  replicas: {{ int .Values.server.replicas }}
  strategy:
    rollingUpdate: { maxUnavailable: 0, maxSurge: 1 }
  # Load balancers need time to start using a ready pod before an old one goes away.
  minReadySeconds: 5
  selector:
    matchLabels: {{- include "plumbline.serverSelector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "plumbline.serverSelector" . | nindent 8 }}
      annotations: {{- include "plumbline.launcher.podAnnotations" . | nindent 8 }}
    spec:
      serviceAccountName: {{ include "plumbline.name" . }}
      {{- include "plumbline.podSettings" (list . .Values.server) | nindent 6 }}
      securityContext: {{- include "plumbline.server.podSecurityContext" . | nindent 8 }}
      # The pause container then reaps the children of Git commands that were killed.
      shareProcessNamespace: true
      # The preStop hook, then up to 25 seconds for requests in progress.
      terminationGracePeriodSeconds: 45
      topologySpreadConstraints:
        {{- range list "kubernetes.io/hostname" "topology.kubernetes.io/zone" }}
        - topologyKey: {{ . }}
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "plumbline.serverSelector" $ | nindent 14 }}
        {{- end }}
      containers:
        - name: server
          {{- include "plumbline.server.container" . | nindent 10 }}
          args: [serve]
          env: {{- include "plumbline.env" (list (include "plumbline.serve.env" .) .Values.server.env "server.env") | nindent 12 }}
          ports:
            - { name: http, containerPort: 8080 }
          startupProbe:
            httpGet: { path: /api/v1/health/live, port: http }
            periodSeconds: 2
            failureThreshold: 60
          livenessProbe:
            httpGet: { path: /api/v1/health/live, port: http }
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: "/api/v1/health/ready?object_store=false", port: http }
            periodSeconds: 5
            timeoutSeconds: 5
          lifecycle:
            # A terminating pod still gets new connections until every proxy has removed its endpoint.
            preStop:
              exec: { command: [sleep, "10"] }
          resources: {{ toJson .Values.server.resources }}
          volumeMounts:
            - { name: tmp, mountPath: /tmp }
            - { name: executor-pod, mountPath: /etc/plumbline/executor, readOnly: true }
            {{- include "plumbline.server.volumeMounts" . | nindent 12 }}
            {{- include "plumbline.caBundleMount" . | nindent 12 }}
      volumes:
        - name: tmp
          emptyDir: {}
        - name: executor-pod
          configMap:
            name: {{ include "plumbline.name" . }}-executor
        - name: secrets
          secret:
            secretName: {{ quote .Values.secrets.server }}
            defaultMode: 288 # 0440
        {{- include "plumbline.server.databaseVolume" . | nindent 8 }}
        {{- include "plumbline.caBundleVolume" . | nindent 8 }}
{{- end }}
