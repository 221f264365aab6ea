# Needs sh, initdb, postgres, pg_isready and psql on PATH. Another major version cannot read existing data.
image: postgres:15-bookworm

# Required. Password of the user `app`, in letters and digits. It is set once, when the volume is initialized.
password: ""

storage: 10Gi
# Default: the cluster's default StorageClass.
storageClass: ""

resources:
  requests: { cpu: 100m, memory: 256Mi }
  limits: { cpu: "1", memory: 256Mi }

# NetworkPolicy peers that may connect, in addition to the pods of the release's namespace.
allowFrom:
  - namespaceSelector: {}
