apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  annotations:
    checkov.io/skip1: CKV_K8S_43=the catalog selects the image, by tag or digest
spec:
  serviceName: {{ .Release.Name }}
  replicas: 1
  selector:
    matchLabels:
      app: {{ .Release.Name }}
  template:
    metadata:
      labels:
        app: {{ .Release.Name }}
    spec:
      {{- include "postgres.pod" . | nindent 6 }}
      initContainers:
        - name: initialize
          {{- include "postgres.serverContainer" . | nindent 10 }}
          command: [sh, /files/initialize.sh]
      containers:
        - name: postgres
          {{- include "postgres.serverContainer" . | nindent 10 }}
          command: [postgres, -c, "listen_addresses=*"]
          ports:
            - { name: postgres, containerPort: 5432 }
          readinessProbe:
            exec: { command: [pg_isready] }
            periodSeconds: 5
            timeoutSeconds: 5
          # The port is open during crash recovery, which a restart would only prolong.
          livenessProbe:
            tcpSocket: { port: postgres }
            failureThreshold: 6
      volumes:
        - name: socket
          emptyDir: {}
        - name: shared-memory
          emptyDir: { medium: Memory }
        - name: files
          configMap:
            name: {{ .Release.Name }}
        - name: credentials
          secret:
            secretName: {{ .Release.Name }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ quote .Values.storage }}
