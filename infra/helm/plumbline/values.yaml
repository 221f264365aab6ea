# docs/deploy/kubernetes.md explains the prerequisites. Values marked "Required" have no default.

# Required. URL of the installation, such as https://plumbline.example.com. Its host is also the host of the Ingress.
publicUrl: ""

# Required. The first superadmin, created if the database has no users.
adminEmail: ""

# Existing Secrets in the release's namespace. Each key is the name of a setting.
secrets:
  # CREDENTIAL_ENCRYPTION_KEY, PLUMBLINE_ROLES_PASSWORD, the object store's keys and any other secret setting.
  # After a change of PLUMBLINE_ROLES_PASSWORD, old pods cannot open new database connections until they restart.
  server: plumbline-server
  # PGUSER and PGPASSWORD of the database's owner, and PLUMBLINE_ADMIN_PASSWORD. Only the migration Job mounts it.
  migrate: plumbline-migrate

database:
  # Required.
  host: ""
  port: 5432
  name: plumbline
  # Start of the names of the functions' roles. Each installation on one Postgres server needs its own. Default: plumbline.
  rolePrefix: ""
  # verify-full; verify-ca, which requires caSecret, if the certificate does not name the host; or disable if something
  # else encrypts the connection.
  sslMode: verify-full
  # Existing Secret whose ca.crt verifies the database. Default: the public CAs.
  caSecret: ""
  # Connections per function. A server pod has nine functions.
  poolSize: 4

objectStore:
  # s3, azure or gcs. The last two need PLUMBLINE_BLOBS_CREDENTIAL in secrets.server.
  provider: s3
  # Required. On Azure, the container.
  bucket: ""
  # Required on Azure.
  storageAccount: ""
  # Only for S3.
  region: us-east-1
  # URL of an S3-compatible server, or of a storage account in another Azure cloud. Only the server pods need to reach it.
  endpoint: ""

# Private CIDR blocks that the server and executors may connect to, such as those of an in-house forge or cluster.
privateNetworks: []

# Existing ConfigMap, in both namespaces, whose ca.crt replaces the trust store. Include the public CAs.
caBundleConfigMap: ""

# Names of existing Secrets, in both namespaces.
imagePullSecrets: []

server:
  image:
    # Required. Without a tag.
    repository: ""
    # Required. sha256:...
    digest: ""
  replicas: 2
  # CIDR blocks of the proxies whose X-Forwarded-For header is trusted. A pod in these ranges can forge a client address.
  trustedProxies: []
  # Other settings from docs/reference/configuration.md, as NAME: "value". Put secret ones in secrets.server.
  env: {}
  # Validating a policy can take 1 GiB.
  resources:
    requests: { cpu: 250m, memory: 512Mi }
    limits: { memory: 2Gi }
  # On Amazon S3, an IAM role here can replace the bucket's access key.
  serviceAccountAnnotations: {}
  podAnnotations: {}
  # The migration Job and the watchdog use these two as well.
  nodeSelector: {}
  tolerations: []

# Notifies Slack of outages if secrets.server has PLUMBLINE_WATCHDOG_SLACK_WEBHOOK_URL. Uses the server's image and env.
# It needs egress to Slack, the database and publicUrl, or server.env.PLUMBLINE_WATCHDOG_API_URL instead of publicUrl.
# A replaced pod does not know an earlier outage.
watchdog:
  # If false, the servers run the checks, and cannot report their own outage.
  enabled: true
  resources:
    requests: { cpu: 10m, memory: 32Mi }
    limits: { memory: 256Mi }
  podAnnotations: {}

# Installs only an agent for the installation at publicUrl, and needs no adminEmail, secrets, database or objectStore.
# The agent uses the server's image, env, annotations, nodeSelector and tolerations, and `executor` configures its executors.
agent:
  enabled: false
  # Existing Secret whose key `token` is the pool token.
  tokenSecret: plumbline-agent
  replicas: 1
  # Concurrent executors per replica.
  slots: 10
  # Time that a stopping agent waits for its executors, while it takes no new runs. They continue even if it is killed.
  drainSeconds: 3600
  # Class of the 1 GiB volume for each replica's identity. Default: the cluster's default class.
  storageClass: ""
  resources:
    requests: { cpu: 10m, memory: 32Mi }
    limits: { memory: 256Mi }

migrate:
  timeoutSeconds: 900
  resources:
    requests: { cpu: 100m, memory: 128Mi }
    limits: { memory: 512Mi }
  podAnnotations: {}

executor:
  image:
    # Required. Without a tag.
    repository: ""
    # Required. sha256:...
    digest: ""
  # A namespace for executors alone. Default: the release's namespace with the suffix -executors.
  namespace: ""
  # If false, label the namespace with pod-security.kubernetes.io/enforce: baseline yourself.
  createNamespace: true
  # Where executors reach the server. Default: the Service, over HTTP.
  callbackUrl: ""
  # Time that Terraform or Helm gets to finish after an interrupt. The pod's grace period is 120 seconds longer.
  stopGraceSeconds: 480
  # Makes a node drain wait for running executors. Set it to false on AKS. See "Node drains" in docs/deploy/kubernetes.md.
  blockEviction: true
  # Executor settings from docs/reference/configuration.md, as NAME: "value".
  env: {}
  # A pod that exceeds an ephemeral storage limit is evicted without a grace period, so none is set.
  resources:
    requests: { cpu: 500m, memory: 2Gi, ephemeral-storage: 5Gi }
    limits: { memory: 4Gi }
  # For example, a provider mirror.
  volumes: []
  volumeMounts: []
  # A sandboxed runtime, such as gVisor.
  runtimeClassName: ""
  # The code of every business unit can use an identity that you attach here.
  serviceAccountAnnotations: {}
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []
  # Executor profiles by name: docs/operations/executor-profiles.md. For example:
  #   large:
  #     businessUnits: ["*"]
  #     resources: { requests: { cpu: "2", memory: 16Gi }, limits: { memory: 16Gi } }
  profiles: {}

service:
  type: ClusterIP
  port: 80
  annotations: {}

ingress:
  enabled: false
  className: ""
  annotations: {}
  # Existing TLS Secret. Leave it empty if the controller or a load balancer has the certificate.
  tlsSecret: ""

networkPolicy:
  # Peers that may connect to the server in addition to executors, such as the ingress controller. Default: all.
  serverFrom: []
  # Peers that executors may reach on port 53. Default: any address, or only the kube-dns pods if executorInternet is false.
  # Those pods are not the resolver on GKE Autopilot, GKE with Cloud DNS, EKS Auto Mode or with NodeLocal DNSCache. There, allow
  # the nameserver in a pod's /etc/resolv.conf, such as [{ ipBlock: { cidr: 169.254.20.10/32 } }].
  dns: []
  # Whether executors may connect to public IPv4 addresses.
  executorInternet: true
  # Additional egress rules for executors.
  executorEgress: []
