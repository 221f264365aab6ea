# Stand-ins for the images that compose.yaml pulls. Each has the real program and only the behaviour of the official image
# that compose.yaml relies on. test.sh adds the pinned tools to the build context.
ARG BASE_IMAGE=plumbline-base:test

FROM ${BASE_IMAGE} AS postgres
# hadolint ignore=DL3008
RUN mkdir -p /etc/postgresql-common/createcluster.d \
    && echo 'create_main_cluster = false' >/etc/postgresql-common/createcluster.d/none.conf \
    && apt-get update \
    && apt-get install -y --no-install-recommends postgresql-15 \
    && rm -rf /var/lib/apt/lists/*
COPY --chmod=0755 postgres-entrypoint.sh /usr/local/bin/docker-entrypoint.sh
ENV PATH=$PATH:/usr/lib/postgresql/15/bin PGDATA=/var/lib/postgresql/data
VOLUME /var/lib/postgresql/data
STOPSIGNAL SIGINT
ENTRYPOINT ["docker-entrypoint.sh"]

FROM scratch AS minio-binary
COPY minio /usr/local/bin/

FROM ${BASE_IMAGE} AS caddy
COPY caddy /usr/local/bin/
ENV XDG_DATA_HOME=/data
CMD ["caddy", "run", "--config", "/etc/caddy/Caddyfile", "--adapter", "caddyfile"]

FROM ${BASE_IMAGE} AS git
# hadolint ignore=DL3008
RUN apt-get update \
    && apt-get install -y --no-install-recommends curl git python3 \
    && rm -rf /var/lib/apt/lists/*
COPY git_server.py webhook_receiver.py /usr/local/bin/

FROM git AS forgejo
RUN useradd --uid 1000 --home-dir /var/lib/gitea --create-home git
COPY gitea /usr/local/bin/forgejo
COPY --chmod=0755 forgejo-entrypoint.sh /usr/local/bin/
ENV USER=git GITEA_WORK_DIR=/var/lib/gitea
USER 1000:1000
ENTRYPOINT ["forgejo-entrypoint.sh"]

FROM git AS eks
COPY etcd kube-apiserver eks_authenticator.py /usr/local/bin/
COPY --chmod=0755 eks-entrypoint.sh /usr/local/bin/
ENTRYPOINT ["eks-entrypoint.sh"]
