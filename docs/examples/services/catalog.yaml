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
