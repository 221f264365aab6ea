# Signs in through the Service with the Secret's password.
apiVersion: v1
kind: Pod
metadata:
  name: {{ .Release.Name }}-test
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    checkov.io/skip1: CKV_K8S_43=the catalog selects the image, by tag or digest
    checkov.io/skip2: CKV_K8S_8=the pod exits after one query
    checkov.io/skip3: CKV_K8S_9=the pod exits after one query
    checkov.io/skip4: CKV2_K8S_6=the pod listens on no port
spec:
  {{- include "postgres.pod" . | nindent 2 }}
  restartPolicy: Never
  activeDeadlineSeconds: 120
  containers:
    - name: query
      {{- include "postgres.container" . | nindent 6 }}
      env:
        - { name: PGHOST, value: {{ quote .Release.Name }} }
        - { name: PGUSER, value: app }
      command:
        - sh
        - -c
        - |
          until pg_isready; do sleep 1; done
          PGPASSWORD=$(cat /credentials/password) psql --command 'SELECT 1'
      resources:
        requests: { cpu: 10m, memory: 32Mi }
        limits: { cpu: 500m, memory: 64Mi }
      volumeMounts:
        - { name: credentials, mountPath: /credentials }
  volumes:
    - name: credentials
      secret:
        secretName: {{ .Release.Name }}
