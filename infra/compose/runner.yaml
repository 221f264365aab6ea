# The Forgejo runner's configuration. setup.sh replaces the @…@ placeholders.
server:
  connections:
    forgejo:
      url: "@URL@"
      uuid: "@UUID@"
      token_url: file:/run/secrets/token
      labels:
        - docker:docker://node:26-bookworm
runner:
  envs:
    NODE_EXTRA_CA_CERTS: /etc/ssl/certs/ca-certificates.crt
cache:
  enabled: false
container:
  # The host is the runner-docker container, whose resolver knows Forgejo's name.
  network: host
  options: --volume /etc/ssl/certs:/etc/ssl/certs:ro
  valid_volumes: [/etc/ssl/certs]
