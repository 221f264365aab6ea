-- The module registry, and the other registries' names under which a business unit's code may refer to it.

CREATE TABLE modules (
    id               uuid PRIMARY KEY,
    business_unit_id uuid NOT NULL REFERENCES business_units (id),
    name             text NOT NULL,
    provider         text NOT NULL,
    repo_url         text NOT NULL,
    -- What webhook deliveries are matched by.
    repository_key   text NOT NULL,
    path             text NOT NULL,
    tag_prefix       text NOT NULL,
    shared           boolean NOT NULL,
    -- Counts requested syncs. A task stores its result only if none was requested since it started.
    sync_requests    bigint NOT NULL DEFAULT 0,
    syncing          boolean NOT NULL DEFAULT false,
    next_poll_at     timestamptz NOT NULL DEFAULT plumbline_now(),
    synced_at        timestamptz,
    sync_error       text,
    -- Tags that moved, were deleted or could not be published.
    problems         jsonb NOT NULL DEFAULT '[]',
    created_at       timestamptz NOT NULL DEFAULT plumbline_now()
);
CREATE UNIQUE INDEX modules_address ON modules (business_unit_id, lower(name), provider);

-- No role can update a row.
CREATE TABLE module_versions (
    module_id    uuid NOT NULL REFERENCES modules (id) ON DELETE CASCADE,
    version      text NOT NULL,
    tag          text NOT NULL,
    commit_sha   text NOT NULL,
    archive_key  text NOT NULL,
    size_bytes   bigint NOT NULL,
    has_warnings boolean NOT NULL DEFAULT false,
    -- Inputs, outputs, README and warnings. Not jsonb, which cannot hold every character of a user's text.
    contents     text NOT NULL,
    published_at timestamptz NOT NULL DEFAULT plumbline_now(),
    PRIMARY KEY (module_id, version)
);

-- The versions that were downloaded. Rows outlive their module, so that adding it again cannot change such a version.
CREATE TABLE module_downloads (
    business_unit_id uuid NOT NULL REFERENCES business_units (id),
    -- In lower case.
    name             text NOT NULL,
    provider         text NOT NULL,
    version          text NOT NULL,
    commit_sha       text NOT NULL,
    path             text NOT NULL,
    PRIMARY KEY (business_unit_id, name, provider, version)
);

-- A row says that the object may exist. It is written before the object and deleted after it.
CREATE TABLE module_archives (
    key        text PRIMARY KEY,
    module_id  uuid REFERENCES modules (id) ON DELETE SET NULL,
    created_at timestamptz NOT NULL DEFAULT plumbline_now()
);
CREATE INDEX module_archives_by_module ON module_archives (module_id);

CREATE TABLE host_aliases (
    id               uuid PRIMARY KEY,
    business_unit_id uuid NOT NULL REFERENCES business_units (id),
    host             text NOT NULL,
    organization     text NOT NULL,
    created_at       timestamptz NOT NULL DEFAULT plumbline_now(),
    UNIQUE (business_unit_id, host, organization)
);
