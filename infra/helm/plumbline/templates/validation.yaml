{{- /* Rules that values.schema.json cannot express, or not with a useful message. */ -}}
{{- if eq (include "plumbline.executorNamespace" .) .Release.Namespace }}
  {{- fail "executor.namespace must differ from the release's namespace: a Job there could mount the release's Secrets" }}
{{- end }}
{{- if eq .Values.secrets.server .Values.secrets.migrate }}
  {{- fail "secrets.server and secrets.migrate must be different Secrets: the server must not get the database owner's login" }}
{{- end }}
{{- if and .Values.ingress.enabled (not (hasPrefix "https://" .Values.publicUrl)) }}
  {{- fail "ingress.enabled requires a publicUrl that starts with https://" }}
{{- end }}
{{- if and (eq .Values.database.sslMode "verify-ca") (not .Values.database.caSecret) }}
  {{- fail "database.sslMode verify-ca requires database.caSecret: without a host name check, only the database's own CA identifies it" }}
{{- end }}
{{- if ne (eq (toString .Values.objectStore.provider) "azure") (not (empty .Values.objectStore.storageAccount)) }}
  {{- fail "objectStore.storageAccount is required with objectStore.provider azure, and not allowed otherwise" }}
{{- end }}
{{- range .Values.privateNetworks }}
  {{- if or (hasPrefix "169." .) (lt (splitList "/" . | last | atoi) 8) }}
    {{- fail (printf "privateNetworks: %s could include the cloud metadata address; list only the private ranges that you use" .) }}
  {{- end }}
{{- end }}
{{- if hasKey .Values.server.env "PLUMBLINE_ALLOW_PRIVATE_ADDRESSES" }}
  {{- fail "server.env.PLUMBLINE_ALLOW_PRIVATE_ADDRESSES is for the emulator only; use privateNetworks" }}
{{- end }}
{{- if include "plumbline.isAgent" . }}
  {{- if or .Values.database.host .Values.ingress.enabled .Values.executor.callbackUrl }}
    {{- fail "agent.enabled installs no server: use a separate release, without database.host, ingress.enabled and executor.callbackUrl" }}
  {{- end }}
  {{- if not (hasPrefix "https://" .Values.publicUrl) }}
    {{- fail "agent.enabled requires a publicUrl that starts with https://" }}
  {{- end }}
{{- end }}
