apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}-web
  labels: {{ include "labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  selector:
    matchLabels: {{ include "labels" . | nindent 6 }}
  template:
    metadata:
      labels: {{ include "labels" . | nindent 8 }}
    spec:
      serviceAccountName: {{ .Release.Name }}
      containers:
        - name: web
          image: {{ .Values.image }}
          ports:
            - name: http
              containerPort: 8080
          env:
            - name: COLOUR
              valueFrom:
                configMapKeyRef:
                  name: {{ .Release.Name }}
                  key: colour
          volumeMounts:
            - name: files
              mountPath: /files
      volumes:
        - name: files
          persistentVolumeClaim:
            claimName: {{ .Release.Name }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}-store
spec:
  serviceName: {{ .Release.Name }}-store
  replicas: 1
  selector:
    matchLabels:
      app: {{ .Release.Name }}-store
  template:
    metadata:
      labels:
        app: {{ .Release.Name }}-store
    spec:
      containers:
        - name: store
          image: {{ .Values.storeImage }}
---
apiVersion: batch/v1
kind: Job
metadata:
  # The template of a Job never changes, so each revision has its own.
  name: {{ .Release.Name }}-work-{{ .Release.Revision }}
spec:
  template:
    spec: {{ include "job" .Values.jobImage | nindent 6 }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ .Release.Name }}-nightly
spec:
  schedule: "0 3 * * *"
  jobTemplate:
    spec:
      template:
        spec: {{ include "job" .Values.jobImage | nindent 10 }}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: {{ .Release.Name }}-store
spec:
  scaleTargetRef:
    apiVersion: apps/v1
    kind: StatefulSet
    name: {{ .Release.Name }}-store
  maxReplicas: 3
  metrics:
    - type: Resource
      resource:
        name: cpu
        target:
          type: Utilization
          averageUtilization: 80
