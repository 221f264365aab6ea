services:
  web:
    description: A web server
    helm:
      chart: web
      repo: https://charts.example.com
      version: 1.0.0
      cluster: local
      # The local Kubernetes API starts no pods; a real one needs minutes.
      timeout: 5s
    sizes:
      small: { values: { replicas: 1 } }
      large: { values: { replicas: 3 } }
    ttl: { default: 7d, maximum: 30d }
    quota: 5
    endpoint: http://{release}.{namespace}.svc
