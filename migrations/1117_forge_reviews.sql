-- Forge reviews as approvals, and automatic merges.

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
