# The executor, server, outbound and minio images. Build from the repository root with BuildKit; see README.md in this directory.

ARG RUST_IMAGE=rust:1.100.1-slim-bookworm
ARG NODE_IMAGE=node:26.15.1-bookworm-slim
ARG GO_IMAGE=golang:1.25.8-bookworm
ARG BASE_IMAGE=debian:12.15-slim
ARG WITH_TERRAFORM=true
# Each defaults to a stage below. An image with the same layout replaces that stage, which is then not built.
ARG BINARIES_IMAGE=compiled-binaries
ARG TOOLS_IMAGE=fetched-tools
ARG RDS_CA_IMAGE=fetched-rds-ca
ARG MINIO_BINARY_IMAGE=compiled-minio

FROM ${NODE_IMAGE} AS console
WORKDIR /source/ui
COPY ui/package.json ui/package-lock.json ./
ARG NPM_CONFIG_REGISTRY
RUN npm ci --ignore-scripts --no-audit --no-fund
COPY docs /source/docs
COPY ui ./
RUN npm run build

FROM ${RUST_IMAGE} AS compile
WORKDIR /source
COPY . .
COPY --from=console /source/ui/dist ui/dist
ENV PLUMBLINE_CONSOLE_DIR=ui/dist
ARG PROFILE=dist
ARG WITH_AWS=true
# Cargo compares modification times, so without `touch` it could reuse the cached build of another checkout.
RUN --mount=type=cache,target=/usr/local/cargo/registry \
    --mount=type=cache,target=/target,sharing=locked \
    find . -type f -exec touch {} + \
    && built=/target/$(if [ "$PROFILE" = dev ]; then echo debug; else echo "$PROFILE"; fi) \
    && if [ "$WITH_AWS" = false ]; then set -- --no-default-features; else set -- -p plumbline-outbound --bin plumbline-outbound; fi \
    && cargo build --locked --profile "$PROFILE" --target-dir /target "$@" \
      -p plumbline-executor -p plumbline-cli -p plumbline-server --bin executor-task --bin plumb --bin plumbline-server \
    && install -D -t /binaries "$built/executor-task" "$built/plumb" "$built/plumbline-server" \
    && if [ "$WITH_AWS" != false ]; then install -t /binaries "$built/plumbline-outbound"; fi

FROM scratch AS compiled-binaries
COPY --from=compile /binaries/ /

# Only for Compose installations that still have objects in MinIO, which publishes only source code.
FROM ${GO_IMAGE} AS compiled-minio
ARG MINIO_VERSION=RELEASE.2025-10-15T17-29-55Z
ARG GOPROXY
RUN CGO_ENABLED=0 GOBIN=/usr/local/bin go install -trimpath -ldflags="-s -w" "github.com/minio/minio@${MINIO_VERSION}" \
    && for file in LICENSE NOTICE CREDITS; do \
      install -D -m 0644 -t /licenses/minio "$(go env GOMODCACHE)"/github.com/minio/minio@*/"$file" || exit; \
    done

# fetch.sh verifies each download against SHA256SUMS.
FROM ${BASE_IMAGE} AS fetching
# Debian's mirrors keep one version of each package, so apt packages cannot be pinned.
# hadolint ignore=DL3008
RUN apt-get update \
    && apt-get install -y --no-install-recommends binutils ca-certificates curl unzip \
    && rm -rf /var/lib/apt/lists/*
COPY infra/images/fetch.sh infra/images/SHA256SUMS /fetch/
# Each of the next stages writes its part of the tools image to /fetched.
WORKDIR /fetched/bin
WORKDIR /downloads
# For tools that are released without their license file.
ARG LICENSE_MIRROR=https://raw.githubusercontent.com
ENV LICENSE_MIRROR=$LICENSE_MIRROR

FROM fetching AS fetched-terraform
ARG WITH_TERRAFORM
ARG TERRAFORM_VERSION=1.17.3
ARG TERRAFORM_MIRROR=https://releases.hashicorp.com/terraform
RUN if [ "$WITH_TERRAFORM" != false ]; then \
      file="terraform_${TERRAFORM_VERSION}_linux_$(dpkg --print-architecture).zip" \
      && /fetch/fetch.sh "$TERRAFORM_MIRROR/$TERRAFORM_VERSION/$file" "$file" \
      && unzip -q "$file" terraform LICENSE.txt \
      && mv terraform /fetched/bin/ \
      && install -D -m 0644 LICENSE.txt /fetched/licenses/terraform/LICENSE \
      && rm "$file"; \
    fi

FROM fetching AS fetched-tofu
ARG TOFU_VERSION=1.13.14
ARG TOFU_MIRROR=https://github.com/opentofu/opentofu/releases/download
RUN file="tofu_${TOFU_VERSION}_linux_$(dpkg --print-architecture).zip" \
    && /fetch/fetch.sh "$TOFU_MIRROR/v$TOFU_VERSION/$file" "$file" \
    && unzip -q "$file" tofu LICENSE \
    && mv tofu /fetched/bin/ \
    && install -D -m 0644 LICENSE /fetched/licenses/tofu/LICENSE \
    && rm "$file"

FROM fetching AS fetched-terragrunt
ARG TERRAGRUNT_VERSION=1.0.6
ARG TERRAGRUNT_MIRROR=https://github.com/gruntwork-io/terragrunt/releases/download
RUN architecture=$(dpkg --print-architecture) \
    && file="terragrunt_${TERRAGRUNT_VERSION}_linux_$architecture" license="terragrunt_${TERRAGRUNT_VERSION}_LICENSE" \
    && /fetch/fetch.sh "$TERRAGRUNT_MIRROR/v$TERRAGRUNT_VERSION/terragrunt_linux_$architecture" "$file" \
    && /fetch/fetch.sh "$LICENSE_MIRROR/gruntwork-io/terragrunt/v$TERRAGRUNT_VERSION/LICENSE.txt" "$license" \
    && install -m 0755 "$file" /fetched/bin/terragrunt \
    && install -D -m 0644 "$license" /fetched/licenses/terragrunt/LICENSE \
    && rm "$file"

FROM fetching AS fetched-infracost
ARG INFRACOST_VERSION=0.10.54
ARG INFRACOST_MIRROR=https://github.com/infracost/infracost/releases/download
# Infracost is released with debug information.
RUN architecture=$(dpkg --print-architecture) \
    && file="infracost_${INFRACOST_VERSION}_linux_$architecture.tar.gz" license="infracost_${INFRACOST_VERSION}_LICENSE" \
    && /fetch/fetch.sh "$INFRACOST_MIRROR/v$INFRACOST_VERSION/infracost-linux-$architecture.tar.gz" "$file" \
    && /fetch/fetch.sh "$LICENSE_MIRROR/infracost/infracost/v$INFRACOST_VERSION/LICENSE" "$license" \
    && tar -xzf "$file" --no-same-owner "infracost-linux-$architecture" \
    && mv "infracost-linux-$architecture" /fetched/bin/infracost \
    && strip --strip-debug /fetched/bin/infracost \
    && INFRACOST_SKIP_UPDATE_CHECK=true /fetched/bin/infracost --version \
    && install -D -m 0644 "$license" /fetched/licenses/infracost/LICENSE \
    && rm "$file"

FROM fetching AS fetched-helm
ARG HELM_VERSIONS="3.22.2 4.3.3"
ARG HELM_MIRROR=https://get.helm.sh
RUN set -eu; \
    architecture=$(dpkg --print-architecture); \
    for version in $HELM_VERSIONS; do \
      file="helm_${version}_linux_$architecture.tar.gz"; \
      /fetch/fetch.sh "$HELM_MIRROR/helm-v$version-linux-$architecture.tar.gz" "$file"; \
      tar -xzf "$file" --no-same-owner --strip-components=1 "linux-$architecture/helm" "linux-$architecture/LICENSE"; \
      install -D -m 0755 helm "/fetched/tools/$version/helm"; \
      install -D -m 0644 LICENSE "/fetched/licenses/helm-$version/LICENSE"; \
      rm "$file" helm; \
    done

FROM fetching AS fetched-kubectl
ARG KUBECTL_VERSION=1.37.4
ARG KUBECTL_MIRROR=https://dl.k8s.io/release
RUN architecture=$(dpkg --print-architecture) \
    && file="kubectl_${KUBECTL_VERSION}_linux_$architecture" license="kubectl_${KUBECTL_VERSION}_LICENSE" \
    && /fetch/fetch.sh "$KUBECTL_MIRROR/v$KUBECTL_VERSION/bin/linux/$architecture/kubectl" "$file" \
    && /fetch/fetch.sh "$LICENSE_MIRROR/kubernetes/kubernetes/v$KUBECTL_VERSION/LICENSE" "$license" \
    && install -D -m 0755 "$file" /fetched/tools/kubectl \
    && install -D -m 0644 "$license" /fetched/licenses/kubectl/LICENSE \
    && rm "$file"

FROM fetching AS fetched-conftest
ARG CONFTEST_VERSION=0.70.1
ARG CONFTEST_MIRROR=https://github.com/open-policy-agent/conftest/releases/download
RUN architecture=$(dpkg --print-architecture) \
    && machine=$(if [ "$architecture" = amd64 ]; then echo x86_64; else echo "$architecture"; fi) \
    && file="conftest_${CONFTEST_VERSION}_linux_$architecture.tar.gz" \
    && /fetch/fetch.sh "$CONFTEST_MIRROR/v$CONFTEST_VERSION/conftest_${CONFTEST_VERSION}_Linux_$machine.tar.gz" "$file" \
    && tar -xzf "$file" --no-same-owner conftest LICENSE \
    && mv conftest /fetched/bin/ \
    && install -D -m 0644 LICENSE /fetched/licenses/conftest/LICENSE \
    && rm "$file"

FROM fetching AS fetched-aws
ARG AWS_VERSION=2.44.11
ARG AWS_MIRROR=https://awscli.amazonaws.com
RUN file="aws_${AWS_VERSION}_linux_$(dpkg --print-architecture).zip" \
    && /fetch/fetch.sh "$AWS_MIRROR/awscli-exe-linux-$(uname -m)-$AWS_VERSION.zip" "$file" \
    && unzip -q "$file" \
    && mv aws/dist /fetched/aws \
    && install -m 0644 -t /fetched/aws aws/THIRD_PARTY_LICENSES /usr/share/common-licenses/Apache-2.0 \
    && rm -rf "$file" aws /fetched/aws/awscli/examples

FROM scratch AS fetched-tools
COPY --from=fetched-terraform /fetched/ /
COPY --from=fetched-tofu /fetched/ /
COPY --from=fetched-terragrunt /fetched/ /
COPY --from=fetched-infracost /fetched/ /
COPY --from=fetched-helm /fetched/ /
COPY --from=fetched-kubectl /fetched/ /
COPY --from=fetched-conftest /fetched/ /
COPY --from=fetched-aws /fetched/ /

# AWS updates the bundle in place, so it has no pinned checksum.
FROM scratch AS fetched-rds-ca
ADD https://truststore.pki.rds.amazonaws.com/global/global-bundle.pem /rds-ca.pem

# The patterns /license[s] and /aw[s] below accept a replacement image without these directories.
FROM ${BINARIES_IMAGE} AS binaries
FROM ${TOOLS_IMAGE} AS tools
FROM ${RDS_CA_IMAGE} AS rds-ca
FROM ${MINIO_BINARY_IMAGE} AS minio-binary

FROM ${BASE_IMAGE} AS minio
COPY --from=minio-binary /usr/local/bin/minio /usr/local/bin/
COPY --from=minio-binary /license[s] /usr/share/licenses/
USER 10001:10001
ENTRYPOINT ["/usr/local/bin/minio"]

# Debian publishes security fixes more often than base images.
FROM ${BASE_IMAGE} AS runtime
# hadolint ignore=DL3008
RUN apt-get update \
    && apt-get upgrade -y \
    && apt-get install -y --no-install-recommends ca-certificates git libnss-wrapper openssh-client openssl \
    && apt-get clean \
    && rm -rf /var/lib/apt/lists/*

FROM runtime AS functions
RUN --mount=type=bind,source=LICENSE,target=/LICENSE \
    install -D -m 0644 -t /usr/share/licenses/plumbline /LICENSE \
    && useradd --uid 10001 --user-group --no-create-home --home-dir /tmp --shell /usr/sbin/nologin plumbline
COPY --chmod=0755 infra/images/ssh.sh /usr/local/bin/ssh
COPY --from=tools /bin/conftest /usr/local/bin/
COPY --from=tools /license[s]/conftest /usr/share/licenses/conftest/
USER 10001:10001

FROM functions AS outbound
WORKDIR /var/task
COPY --from=rds-ca --chmod=0644 /rds-ca.pem ./
COPY --from=binaries /plumbline-outbound ./bootstrap
ENTRYPOINT ["/var/task/bootstrap"]
ARG VERSION=0.6.0
LABEL org.opencontainers.image.vendor="Plumbline" \
      org.opencontainers.image.title="Plumbline outbound function" \
      org.opencontainers.image.version="${VERSION}"

FROM functions AS server
COPY --from=binaries /plumb /plumbline-server /usr/local/bin/
ENV PLUMBLINE_LISTEN=0.0.0.0:8080
EXPOSE 8080
ENTRYPOINT ["/usr/local/bin/plumbline-server"]
CMD ["serve"]
ARG VERSION=0.6.0
LABEL org.opencontainers.image.vendor="Plumbline" \
      org.opencontainers.image.title="Plumbline server" \
      org.opencontainers.image.version="${VERSION}"

FROM runtime AS python-runtime
# hadolint ignore=DL3008
RUN apt-get update \
    && apt-get install -y --no-install-recommends git-lfs python3-venv \
    && apt-get clean \
    && rm -rf /var/lib/apt/lists/*

# The bytecode stays, because a read-only executor would otherwise compile it for every scan. NumPy's libraries are not
# stripped, because strip can damage files that patchelf has rewritten.
FROM python-runtime AS checkov
ARG PIP_INDEX_URL
# hadolint ignore=DL3008
RUN --mount=type=bind,source=infra/images/checkov.txt,target=/checkov.txt \
    apt-get update \
    && apt-get install -y --no-install-recommends binutils \
    && rm -rf /var/lib/apt/lists/* \
    && python3 -m venv /opt/checkov \
    && /opt/checkov/bin/pip install --no-cache-dir --requirement /checkov.txt \
    && find /opt/checkov/lib -type d -name tests ! -path '*/site-packages/checkov/*' -prune -exec rm -r {} + \
    && find /opt/checkov/lib -name '*.so' ! -path '*/numpy*' -exec strip --strip-debug {} + \
    && CKV_SKIP_PACKAGE_UPDATE_CHECK=true /opt/checkov/bin/checkov --version

# What stacks start in provisioners, hooks and `exec` blocks. A layer of its own downloads beside the others.
FROM python-runtime AS programs
# hadolint ignore=DL3008
RUN apt-get update \
    && apt-get install -y --no-install-recommends curl jq make unzip \
    && apt-get clean \
    && rm -rf /var/lib/apt/lists/*

# One task definition runs every kind of work, so this image has every tool. There is no USER: the supervisor is root
# so that it can start each run as a separate user without capabilities. It writes only to /work and /tmp.
FROM programs AS executor
RUN --mount=type=bind,source=LICENSE,target=/LICENSE \
    install -D -m 0644 -t /usr/share/licenses/plumbline /LICENSE \
    && ln -s /opt/checkov/bin/checkov /usr/local/bin/checkov \
    && ln -s /opt/aws/aws /usr/local/bin/aws \
    && install -d -m 0711 /work
# Layers download in parallel, so the tools are split into six.
COPY --from=checkov /opt/checkov /opt/checkov
COPY --from=tools /aw[s] /opt/aws/
COPY --from=tools /bin/te* /usr/local/bin/
COPY --from=tools /bin/t[^e]* /usr/local/bin/
COPY --from=tools /bin/[^t]* /usr/local/bin/
COPY --from=tools /tools/ /opt/tools/
COPY --from=tools /license[s] /usr/share/licenses/
ARG WITH_TERRAFORM
RUN case $WITH_TERRAFORM in \
      true) ;; \
      false) [ ! -e /usr/local/bin/terraform ] || { echo "error: WITH_TERRAFORM is false, but TOOLS_IMAGE has Terraform" >&2; exit 1; } ;; \
      *) echo "error: WITH_TERRAFORM must be true or false" >&2; exit 1 ;; \
    esac
COPY --from=binaries /executor-task /usr/local/bin/
ENV PLUMBLINE_TOOL_DIRS=/opt/tools PLUMBLINE_WITH_TERRAFORM=$WITH_TERRAFORM TMPDIR=/work
VOLUME /work /tmp
WORKDIR /work
ENTRYPOINT ["/usr/local/bin/executor-task"]
ARG VERSION=0.6.0
LABEL org.opencontainers.image.vendor="Plumbline" \
      org.opencontainers.image.title="Plumbline executor" \
      org.opencontainers.image.version="${VERSION}"
