services:
  web:
    description: A web server
    helm:
      chart: web
      repo: https://charts.example.com
      version: 1.0.0
      cluster: local
      timeout: 5m
    sizes:
      small: { values: { replicas: 1 } }
      large: { values: { replicas: 3 } }
    ttl: { default: 7d, maximum: 30d }
    quota: 5
    endpoint: http://{release}.{namespace}.svc
  bucket:
    description: Object storage for one team
    terraform:
      repo: https://git.example.com/infrastructure.git
      path: modules/bucket
      version: v1.0.0
      endpoint_output: url
      outputs: [access_key]
    sizes:
      small: { values: { quota_gb: 10 } }
      large: { values: { quota_gb: 500 } }
    inputs:
      type: object
      additionalProperties: false
      properties:
        versioning: { type: boolean, description: Keep earlier versions of each object }
        storage_class: { type: string, enum: [standard, infrequent, archive] }
        retention_days: { type: integer, minimum: 1, maximum: 365 }
    ttl: { default: 30d, maximum: 90d }
    quota: 10
