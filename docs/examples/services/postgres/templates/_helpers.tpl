{{- define "postgres.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
{{- end }}

{{- define "postgres.container" -}}
image: {{ quote .Values.image }}
imagePullPolicy: Always
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
{{- end }}

{{- define "postgres.serverContainer" -}}
{{ include "postgres.container" . }}
env:
  - { name: PGDATA, value: /data/postgres }
resources: {{ toJson .Values.resources }}
volumeMounts:
  - { name: data, mountPath: /data }
  - { name: socket, mountPath: /var/run/postgresql }
  - { name: shared-memory, mountPath: /dev/shm }
  - { name: files, mountPath: /etc/passwd, subPath: passwd }
  - { name: files, mountPath: /files }
  - { name: credentials, mountPath: /credentials }
{{- end }}
