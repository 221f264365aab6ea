services:
  postgres:
    description: A PostgreSQL database for one team
    helm:
      chart: postgres
      repo: https://charts.example.com
      version: 1.0.0
      cluster: main
      timeout: 5m
      values:
        image: postgres:15-bookworm
        password: '{secret.password}'
    secrets: { password: { length: 32 } }
    volumes: retain
    sizes:
      small:
        values:
          resources: { requests: { cpu: 100m, memory: 256Mi }, limits: { cpu: '1', memory: 256Mi } }
      large:
        values:
          resources: { requests: { cpu: 500m, memory: 2Gi }, limits: { cpu: '2', memory: 2Gi } }
    inputs:
      type: object
      additionalProperties: false
      properties:
        storage: { description: Size of the data volume, enum: [10Gi, 50Gi, 100Gi], default: 10Gi }
    quota: 5
    max_in_flight: 1
    health: { helm_test: true }
    endpoint: '{release}.{namespace}.svc:5432'
    outputs:
      username: { secret: '{release}', key: username }
      password: { secret: '{release}', key: password }
      database: { secret: '{release}', key: database }
      url: { secret: '{release}', key: url }
