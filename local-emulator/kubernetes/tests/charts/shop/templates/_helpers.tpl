{{- define "labels" -}}
app.kubernetes.io/name: {{ .Chart.Name }}
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}
{{- define "job" -}}
restartPolicy: Never
containers:
  - name: work
    image: {{ . }}
    command: ["true"]
{{- end }}
