-- Forge reviews as approvals, automatic merges, and the shared search of polls.

ALTER TABLE repositories
    -- When the repository opted in to counting reviews; NULL while they do not count.
    ADD COLUMN count_reviews_since timestamptz,
    ADD COLUMN auto_merge boolean NOT NULL DEFAULT false;

ALTER TABLE pull_requests
    -- When the comment first showed each current plan, on the forge's clock.
    ADD COLUMN shown_plans jsonb NOT NULL DEFAULT '{}',
    -- The head whose merge was requested and is not audited yet.
    ADD COLUMN merging_sha text,
    ADD COLUMN merge_refusal text,
    ADD COLUMN merge_attempts integer NOT NULL DEFAULT 0,
    ADD COLUMN merge_retry_at timestamptz;

-- The latest approving review of each account, once it has been judged for a head.
CREATE TABLE pull_request_reviews (
    business_unit_id uuid NOT NULL,
    pull_request_id  uuid NOT NULL,
    account          text NOT NULL,
    review_id        bigint NOT NULL,
    head_sha         text NOT NULL,
    login            text NOT NULL,
    -- The user whose votes end with the review.
    user_id          uuid,
    -- Why it did not count.
    reply            text,
    judged_at        timestamptz NOT NULL DEFAULT plumbline_now(),
    PRIMARY KEY (pull_request_id, account),
    FOREIGN KEY (business_unit_id, pull_request_id) REFERENCES pull_requests (business_unit_id, id) ON DELETE CASCADE
);

-- The last search for updated pull requests, which the polls of a GitHub App share.
CREATE TABLE forge_activity (
    business_unit_id uuid NOT NULL,
    credential_id    uuid NOT NULL,
    owner            text NOT NULL,
    claimed_at       timestamptz NOT NULL DEFAULT plumbline_now(),
    searched_at      timestamptz,
    -- Lower-case paths of the repositories that have such pull requests; NULL if the search was incomplete.
    repositories     text[],
    PRIMARY KEY (credential_id, owner),
    FOREIGN KEY (business_unit_id, credential_id) REFERENCES git_credentials (business_unit_id, id) ON DELETE CASCADE
);
