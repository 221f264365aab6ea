{{- if not (include "plumbline.isAgent" .) }}
# Runs before any other resource of the chart exists or changes, so it refers to none of them.
# Argo CD runs these Helm hooks in its PreSync phase.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "plumbline.name" . }}-migrate
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "plumbline.labels" . | nindent 4 }}
  annotations:
    # Before a rollback, it fails if the database has a newer schema.
    helm.sh/hook: pre-install,pre-upgrade,pre-rollback
    # The Job and its log stay until the next upgrade.
    helm.sh/hook-delete-policy: before-hook-creation
    checkov.io/skip1: CKV_K8S_11=A CPU limit would only prolong the migration
spec:
  backoffLimit: 0
  activeDeadlineSeconds: {{ int .Values.migrate.timeoutSeconds }}
  template:
    metadata:
      labels:
        {{- include "plumbline.labels" . | nindent 8 }}
        app.kubernetes.io/component: migrate
      {{- with .Values.migrate.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      {{- include "plumbline.podSettings" (list . .Values.server) | nindent 6 }}
      securityContext: {{- include "plumbline.server.podSecurityContext" . | nindent 8 }}
      containers:
        - name: migrate
          {{- include "plumbline.server.container" . | nindent 10 }}
          args: [migrate]
          env:
            - { name: PLUMBLINE_ADMIN_EMAIL, value: {{ quote .Values.adminEmail }} }
            {{- include "plumbline.server.env" . | nindent 12 }}
          resources: {{ toJson .Values.migrate.resources }}
          volumeMounts: {{- include "plumbline.server.volumeMounts" . | nindent 12 }}
      volumes:
        - name: secrets
          projected:
            defaultMode: 288 # 0440
            sources:
              - secret:
                  name: {{ quote .Values.secrets.migrate }}
              - secret:
                  name: {{ quote .Values.secrets.server }}
                  items:
                    - { key: CREDENTIAL_ENCRYPTION_KEY, path: CREDENTIAL_ENCRYPTION_KEY }
                    - { key: PLUMBLINE_ROLES_PASSWORD, path: PLUMBLINE_ROLES_PASSWORD }
              - secret:
                  name: {{ quote .Values.secrets.server }}
                  optional: true
                  items:
                    - { key: CREDENTIAL_ENCRYPTION_KEY_PREVIOUS, path: CREDENTIAL_ENCRYPTION_KEY_PREVIOUS }
        {{- include "plumbline.server.databaseVolume" . | nindent 8 }}
{{- end }}
