-- The use cases add a run's steps, and revoke the tickets of a pool token.
DROP TRIGGER runs_missing_steps ON runs;
-- squawk-ignore ban-drop-function
DROP FUNCTION add_missing_steps();
DROP TRIGGER pool_tokens_revoke_tickets ON pool_tokens;
-- squawk-ignore ban-drop-function
DROP FUNCTION revoke_agent_tickets();
