# Accepted findings of the secret scan and of the release's image scan. Each entry names one rule, its files and a reason.
secrets:
  - id: gcp-service-account
    statement: The rule matches the type field alone. These tests use fake or generated private keys.
    paths:
      - core/crates/object-store/src/gcs/key.rs
      - core/src/targets/cloud_accounts/gcp/service_account.rs
      - tests/fixtures/release-0.1.0/generate.py
      - tests/it/architecture/secret_fields.rs
      - tests/it/secret_scan/settings.rs
      - tests/it/server/agents.rs
      - tests/it/store/object_stores/fake_gcs.rs
      - tests/support/src/api/cloud_accounts.rs
      - tests/support/src/fake_services.rs
  - id: jwt-token
    statement: Valid only for the fixture's database, whose root key is published in the same file.
    paths: [tests/fixtures/release-*/expected.json]
  - id: plumbline-api-key
    statement: Valid only for the fixture's database.
    paths: [tests/fixtures/release-*/expected.json]
