apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
data:
  # initdb needs a name for its user, and images differ in the ID of theirs.
  passwd: |
    postgres:x:10001:10001::/data:/bin/sh
  initialize.sh: |
    {{- .Files.Get "initialize.sh" | nindent 4 }}
