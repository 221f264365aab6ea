# Each instance has its own namespace, so the object names are fixed. Names built from the release name can get too long.
# Sizes change only CPU and memory. Storage is an input, because a volume cannot shrink with the size.
services:
  elasticsearch:
    description: A three-node Elasticsearch cluster with TLS
    helm:
      chart: elasticsearch
      repo: https://helm.elastic.co
      version: 8.5.1
      cluster: main
      timeout: 20m
      values:
        fullnameOverride: elasticsearch
        # The same in every size: scaling down to one node would lose the quorum.
        replicas: 3
        antiAffinity: soft
        # Without a value, the chart generates another password on every upgrade.
        secret: { password: '{secret.password}' }
        # The name of the test's container exceeds 63 characters with a long release name.
        tests: { enabled: false }
    secrets:
      password: { length: 32 }
    # Its instances expire, and nobody could read their volumes without the password.
    volumes: delete
    sizes:
      small:
        description: 1 CPU and 2 GiB of memory per node
        values:
          resources: { requests: { cpu: '1', memory: 2Gi }, limits: { cpu: '1', memory: 2Gi } }
      large:
        description: 2 CPUs and 8 GiB of memory per node
        values:
          resources: { requests: { cpu: '2', memory: 8Gi }, limits: { cpu: '2', memory: 8Gi } }
    inputs:
      type: object
      additionalProperties: false
      properties:
        volumeClaimTemplate:
          type: object
          additionalProperties: false
          properties:
            resources:
              type: object
              additionalProperties: false
              properties:
                requests:
                  type: object
                  additionalProperties: false
                  properties:
                    storage:
                      description: Volume size per node
                      type: string
                      enum: [30Gi, 100Gi, 500Gi]
                      default: 30Gi
    ttl: { default: 7d, maximum: 90d }
    quota: 3
    endpoint: https://elasticsearch.{namespace}.svc:9200
    outputs:
      username: { secret: elasticsearch-credentials, key: username }
      password: { secret: elasticsearch-credentials, key: password }
      ca_certificate: { secret: elasticsearch-certs, key: ca.crt }
    # From `plumb catalog scan`, which describes each rule. Any other finding blocks an order or an upgrade.
    accepted_findings:
      StatefulSet {namespace}/elasticsearch:
        [CKV2_K8S_6, CKV_K8S_8, CKV_K8S_11, CKV_K8S_13, CKV_K8S_15, CKV_K8S_16, CKV_K8S_20, CKV_K8S_22,
         CKV_K8S_28, CKV_K8S_31, CKV_K8S_35, CKV_K8S_37, CKV_K8S_38, CKV_K8S_40, CKV_K8S_43]

  postgresql:
    description: A single PostgreSQL server with the database "app" and the user "app"
    helm:
      chart: oci://registry-1.docker.io/bitnamicharts/postgresql
      version: 17.1.0
      cluster: main
      values:
        fullnameOverride: postgresql
        image: { repository: bitnamilegacy/postgresql }
        # The chart rejects any image other than its default without this.
        global: { security: { allowInsecureImages: true } }
        auth:
          database: app
          username: app
          password: '{secret.password}'
          postgresPassword: '{secret.admin_password}'
    secrets:
      password: { length: 32 }
      admin_password: { length: 32 }
    volumes: retain
    sizes:
      small:
        description: 0.5 CPU and 1 GiB of memory
        values:
          primary:
            resources: { requests: { cpu: 500m, memory: 1Gi }, limits: { memory: 1Gi } }
      large:
        description: 2 CPUs and 4 GiB of memory
        values:
          primary:
            resources: { requests: { cpu: '2', memory: 4Gi }, limits: { memory: 4Gi } }
    inputs:
      type: object
      additionalProperties: false
      properties:
        primary:
          type: object
          additionalProperties: false
          properties:
            persistence:
              type: object
              additionalProperties: false
              properties:
                size:
                  description: Volume size
                  type: string
                  enum: [8Gi, 50Gi, 200Gi]
                  default: 8Gi
    ttl: { default: 7d, maximum: 90d }
    quota: 5
    endpoint: postgresql://app@postgresql.{namespace}.svc:5432/app
    outputs:
      password: { secret: postgresql, key: password }
      admin_password: { secret: postgresql, key: postgres-password }
    accepted_findings:
      StatefulSet {namespace}/postgresql: [CKV_K8S_11, CKV_K8S_15, CKV_K8S_40, CKV_K8S_43]

  redis:
    description: A single Redis server whose data is deleted with the instance
    helm:
      chart: oci://registry-1.docker.io/bitnamicharts/redis
      version: 23.1.1
      cluster: main
      values:
        fullnameOverride: redis
        image: { repository: bitnamilegacy/redis }
        global: { security: { allowInsecureImages: true } }
        architecture: standalone
        auth: { password: '{secret.password}' }
    secrets:
      password: { length: 32 }
    volumes: delete
    sizes:
      small:
        description: 0.25 CPU and 512 MiB of memory
        values:
          master:
            resources: { requests: { cpu: 250m, memory: 512Mi }, limits: { memory: 512Mi } }
      large:
        description: 1 CPU and 4 GiB of memory
        values:
          master:
            resources: { requests: { cpu: '1', memory: 4Gi }, limits: { memory: 4Gi } }
    inputs:
      type: object
      additionalProperties: false
      properties:
        master:
          type: object
          additionalProperties: false
          properties:
            persistence:
              type: object
              additionalProperties: false
              properties:
                size:
                  description: Volume size
                  type: string
                  enum: [8Gi, 20Gi]
                  default: 8Gi
    ttl: { default: 7d, maximum: 90d }
    quota: 5
    endpoint: redis://redis-master.{namespace}.svc:6379
    outputs:
      password: { secret: redis, key: redis-password }
    accepted_findings:
      StatefulSet {namespace}/redis-master: [CKV_K8S_11, CKV_K8S_15, CKV_K8S_40, CKV_K8S_43]
