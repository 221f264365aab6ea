-- The run list of a pull request.
CREATE INDEX runs_by_pull_request ON runs (pull_request_id, id DESC) WHERE pull_request_id IS NOT NULL;
