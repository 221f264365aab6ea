services:
  database:
    description: A database and its owner on the shared PostgreSQL server
    terraform:
      repo: https://git.example.com/platform/database.git
      version: v1
      values:
        server: { host: postgres.example.com }
      endpoint_output: endpoint
      outputs: [url]
      replaceable:
        - random_password.owner
        - postgresql_grant_role.admin
        - postgresql_grant.admin
        - postgresql_grant.no_other_roles
        - postgresql_grant.observed
    sizes:
      small: { values: { connections: 10 } }
      large: { values: { connections: 100 } }
    inputs:
      type: object
      additionalProperties: false
      properties:
        encoding: { description: A new encoding replaces the database, enum: [UTF8, LATIN1], default: UTF8 }
        password_version: { description: A new number rotates the password, type: integer, default: 1 }
    max_in_flight: 1
