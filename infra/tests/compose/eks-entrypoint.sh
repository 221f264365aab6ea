#!/bin/sh
# Starts an API server on port 443 whose only user has the tokens of `aws eks get-token`. /tls has eks.crt and eks.key.
set -eu
cat >/tmp/webhook.json <<'JSON'
{
  "apiVersion": "v1",
  "kind": "Config",
  "clusters": [{ "name": "webhook", "cluster": { "server": "http://127.0.0.1:9000" } }],
  "contexts": [{ "name": "webhook", "context": { "cluster": "webhook" } }],
  "current-context": "webhook"
}
JSON
python3 /usr/local/bin/eks_authenticator.py 9000 shop &
openssl genrsa -out /tmp/accounts.key 2048
etcd --data-dir /tmp/etcd --unsafe-no-fsync &
exec kube-apiserver --etcd-servers=http://127.0.0.1:2379 --secure-port=443 --authorization-mode=RBAC \
  --authentication-token-webhook-config-file=/tmp/webhook.json --service-cluster-ip-range=10.96.0.0/16 \
  --tls-cert-file=/tls/eks.crt --tls-private-key-file=/tls/eks.key --service-account-issuer=https://eks \
  --service-account-key-file=/tmp/accounts.key --service-account-signing-key-file=/tmp/accounts.key
