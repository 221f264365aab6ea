{{- $password := toString .Values.password }}
{{- if not (regexMatch "^[A-Za-z0-9]+$" $password) }}
  {{- fail "password is required, and must have only letters and digits" }}
{{- end -}}
apiVersion: v1
kind: Secret
metadata:
  name: {{ .Release.Name }}
data:
  username: {{ b64enc "app" }}
  password: {{ b64enc $password | quote }}
  database: {{ b64enc "app" }}
  url: {{ printf "postgresql://app:%s@%s.%s.svc:5432/app" $password .Release.Name .Release.Namespace | b64enc }}
