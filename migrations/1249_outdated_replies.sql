-- Commands without a sync version kept their replies after the user's next command.
UPDATE pull_request_commands c SET reply = NULL
WHERE c.sync_version = 0 AND c.reply IS NOT NULL AND EXISTS (
    SELECT FROM pull_request_commands later
    WHERE later.pull_request_id = c.pull_request_id AND later.login = c.login AND later.comment_id > c.comment_id);
