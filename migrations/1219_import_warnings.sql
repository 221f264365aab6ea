-- What an import would warn about in the Atlantis projects that the pull request adds or edits.
ALTER TABLE pull_requests ADD COLUMN import_warnings jsonb NOT NULL DEFAULT '[]';
