-- Repositories, webhook deliveries and pull requests, and their links to workspaces and runs.

CREATE TABLE repositories (
    id                uuid PRIMARY KEY,
    business_unit_id  uuid NOT NULL REFERENCES business_units (id),
    -- Host and path, the same for SSH and HTTPS.
    key               text NOT NULL,
    url               text NOT NULL,
    forge             text NOT NULL DEFAULT 'none' CHECK (forge IN ('github', 'forgejo', 'gitlab', 'none')),
    -- No foreign key: a deleted credential must fail the sync instead of being replaced by the clone credential.
    api_credential_id uuid,
    allow_forks       boolean NOT NULL DEFAULT false,
    trusted_bots      text[] NOT NULL DEFAULT '{}',
    show_diffs        boolean NOT NULL DEFAULT false,
    -- By branch: the commit that was read last, and a digest of the workspace settings it was read with.
    branches          jsonb NOT NULL DEFAULT '{}',
    -- Pull requests are listed from this time, which is on the forge's clock.
    pull_requests_since timestamptz,
    sync_version      bigint NOT NULL DEFAULT 0,
    attempted_at      timestamptz,
    synced_at         timestamptz,
    last_error        text,
    polled_at         timestamptz,
    version           integer NOT NULL DEFAULT 1,
    created_at        timestamptz NOT NULL DEFAULT plumbline_now(),
    CONSTRAINT repositories_key UNIQUE (business_unit_id, key),
    CONSTRAINT repositories_unit UNIQUE (business_unit_id, id)
);

CREATE TABLE deliveries (
    id                  uuid PRIMARY KEY,
    business_unit_id    uuid NOT NULL REFERENCES business_units (id),
    repository_id       uuid,
    forge               text NOT NULL,
    -- The forge's delivery ID, or a digest of the body.
    delivery_key        text NOT NULL,
    event               text NOT NULL,
    branch              text,
    commit_sha          text,
    pull_request_number bigint,
    -- `<host>/<numeric account ID>`, as in every other account column.
    sender_account      text,
    verdict             text NOT NULL CHECK (verdict IN ('ignored', 'queued', 'started', 'no_run', 'failed')),
    reason              text NOT NULL,
    created_at          timestamptz NOT NULL DEFAULT plumbline_now(),
    CONSTRAINT deliveries_key UNIQUE (business_unit_id, forge, delivery_key),
    FOREIGN KEY (business_unit_id, repository_id) REFERENCES repositories (business_unit_id, id) ON DELETE CASCADE
);
CREATE INDEX deliveries_of_unit ON deliveries (business_unit_id, id DESC);
CREATE INDEX deliveries_of_repository ON deliveries (repository_id, created_at);
CREATE INDEX deliveries_by_commit ON deliveries (repository_id, commit_sha);
CREATE INDEX deliveries_by_age ON deliveries (created_at);

-- A row is created from a number alone; its status is NULL until the forge has been read.
CREATE TABLE pull_requests (
    id                uuid PRIMARY KEY,
    business_unit_id  uuid NOT NULL,
    repository_id     uuid NOT NULL,
    number            bigint NOT NULL,
    status            text CHECK (status IN ('open', 'merged', 'closed')),
    title             text NOT NULL DEFAULT '',
    url               text NOT NULL DEFAULT '',
    author            text NOT NULL DEFAULT '',
    author_account    text NOT NULL DEFAULT '',
    is_draft          boolean NOT NULL DEFAULT false,
    is_fork           boolean NOT NULL DEFAULT false,
    head_branch       text NOT NULL DEFAULT '',
    head_sha          text NOT NULL DEFAULT '',
    base_branch       text NOT NULL DEFAULT '',
    merge_commit_sha  text,
    queue_commit_sha  text,
    -- Why plans do not start automatically.
    notice            text,
    -- The merge is part of the branch tip that the repository sync has handled.
    is_landed         boolean NOT NULL DEFAULT false,
    -- It was merged with a head that no sync had compared with its base.
    is_unplanned      boolean NOT NULL DEFAULT false,
    needs_sync        boolean NOT NULL DEFAULT true,
    -- The forge's update time in the last listing, and the number of listings that showed it.
    listed_update     timestamptz,
    listings          integer NOT NULL DEFAULT 0,
    sync_version      bigint NOT NULL DEFAULT 0,
    synced_at         timestamptz,
    comment_id        bigint,
    -- Digests of the comment and of each status, as last published.
    published         jsonb NOT NULL DEFAULT '{}',
    reporting_task_id uuid,
    reported_at       timestamptz,
    report_error      text,
    created_at        timestamptz NOT NULL DEFAULT plumbline_now(),
    CONSTRAINT pull_requests_number UNIQUE (repository_id, number),
    CONSTRAINT pull_requests_unit UNIQUE (business_unit_id, id),
    FOREIGN KEY (business_unit_id, repository_id) REFERENCES repositories (business_unit_id, id) ON DELETE CASCADE
);
CREATE INDEX pull_requests_of_unit ON pull_requests (business_unit_id, id DESC);
CREATE INDEX pull_requests_by_merge ON pull_requests (repository_id, merge_commit_sha);

-- The workspaces that a pull request affects. A row is written only under its workspace's row lock.
CREATE TABLE pull_request_workspaces (
    business_unit_id uuid NOT NULL,
    pull_request_id  uuid NOT NULL,
    workspace_id     uuid NOT NULL,
    -- The fingerprint of the base that the plan used.
    base_fingerprint bytea,
    is_removed       boolean NOT NULL DEFAULT false,
    plan_run_id      uuid,
    apply_run_id     uuid,
    PRIMARY KEY (pull_request_id, workspace_id),
    FOREIGN KEY (business_unit_id, pull_request_id) REFERENCES pull_requests (business_unit_id, id) ON DELETE CASCADE,
    FOREIGN KEY (business_unit_id, workspace_id) REFERENCES workspaces (business_unit_id, id) ON DELETE CASCADE
);
CREATE INDEX pull_request_workspaces_of_workspace ON pull_request_workspaces (workspace_id);

-- One row per comment that was a command, so that each is executed once.
CREATE TABLE pull_request_commands (
    business_unit_id uuid NOT NULL,
    pull_request_id  uuid NOT NULL,
    comment_id       bigint NOT NULL,
    login            text NOT NULL,
    reply            text,
    is_acknowledged  boolean NOT NULL DEFAULT false,
    PRIMARY KEY (pull_request_id, comment_id),
    FOREIGN KEY (business_unit_id, pull_request_id) REFERENCES pull_requests (business_unit_id, id) ON DELETE CASCADE
);

CREATE TABLE forge_identities (
    id               uuid PRIMARY KEY,
    business_unit_id uuid NOT NULL REFERENCES business_units (id),
    user_id          uuid NOT NULL REFERENCES users (id) ON DELETE CASCADE,
    host             text NOT NULL,
    login            text NOT NULL,
    -- NULL until the account has posted the code.
    account          text,
    code_hash        bytea,
    code_expires_at  timestamptz,
    created_at       timestamptz NOT NULL DEFAULT plumbline_now(),
    CONSTRAINT forge_identities_account UNIQUE (business_unit_id, account),
    CONSTRAINT forge_identities_user UNIQUE (business_unit_id, user_id, host)
);

ALTER TABLE git_credentials ADD COLUMN paused_until timestamptz;

ALTER TABLE workspaces
    ADD COLUMN repository_id uuid,
    -- The repo_url from which repository_id was derived.
    ADD COLUMN linked_url text,
    ADD COLUMN apply_mode text NOT NULL DEFAULT 'after_merge',
    ADD COLUMN trigger_paths text[] NOT NULL DEFAULT '{}',
    ADD COLUMN depends_on uuid[] NOT NULL DEFAULT '{}',
    -- Of the inputs that were handled last. NULL before the first sync; empty while the directory is missing.
    ADD COLUMN fingerprint bytea,
    ADD COLUMN push_run_id uuid,
    ADD COLUMN held_by_pull_request_id uuid;
CREATE INDEX workspaces_of_repository ON workspaces (repository_id);
CREATE INDEX workspaces_unlinked ON workspaces (id) WHERE linked_url IS DISTINCT FROM repo_url AND instance_id IS NULL;
CREATE INDEX workspaces_with_upstream ON workspaces (business_unit_id) WHERE depends_on <> '{}';

ALTER TABLE runs
    ADD COLUMN pull_request_id uuid,
    ADD COLUMN base_sha text,
    ADD COLUMN head_ref text,
    ADD COLUMN effect_digest bytea,
    ADD COLUMN effect_parts jsonb,
    ADD COLUMN carry_over jsonb,
    -- Why a waiting run must not take its workspace yet.
    ADD COLUMN hold_reason text,
    -- Who wrote the change of a run that the system started: `user/<ID>`, `account/<account>`, `commit/<SHA>` or `unknown`.
    ADD COLUMN authors text[] NOT NULL DEFAULT '{}';
CREATE INDEX runs_held ON runs (business_unit_id) WHERE waiting AND hold_reason IS NOT NULL;
