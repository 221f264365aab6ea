{{/* Shared by the pods that use the server image. */}}

{{- define "plumbline.server.podSecurityContext" -}}
runAsNonRoot: true
runAsUser: 10001
runAsGroup: 10001
fsGroup: 10001
seccompProfile: { type: RuntimeDefault }
{{- end }}

{{- define "plumbline.server.container" -}}
image: {{ printf "%s@%s" .Values.server.image.repository .Values.server.image.digest | quote }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
{{- end }}

{{- define "plumbline.server.env" -}}
- { name: PLUMBLINE_SECRETS_DIR, value: /etc/plumbline/secrets }
- { name: PGHOST, value: {{ quote .Values.database.host }} }
- { name: PGPORT, value: {{ int .Values.database.port | quote }} }
- { name: PGDATABASE, value: {{ quote .Values.database.name }} }
{{- with .Values.database.rolePrefix }}
- { name: PLUMBLINE_ROLE_PREFIX, value: {{ quote . }} }
{{- end }}
- { name: PGSSLMODE, value: {{ quote .Values.database.sslMode }} }
{{- if .Values.database.caSecret }}
- { name: PGSSLROOTCERT, value: /etc/plumbline/database/ca.crt }
{{- end }}
{{- end }}

{{- define "plumbline.server.volumeMounts" -}}
- { name: secrets, mountPath: /etc/plumbline/secrets, readOnly: true }
{{- if .Values.database.caSecret }}
- { name: database-ca, mountPath: /etc/plumbline/database, readOnly: true }
{{- end }}
{{- end }}

{{- define "plumbline.server.databaseVolume" -}}
{{- with .Values.database.caSecret -}}
- name: database-ca
  secret:
    secretName: {{ quote . }}
    # A CA's Secret often holds its private key too.
    items: [{ key: ca.crt, path: ca.crt }]
{{- end }}
{{- end }}
