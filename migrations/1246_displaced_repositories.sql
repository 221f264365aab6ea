-- Errors that were stored before they had codes.
UPDATE repositories SET last_error_code = 'replaced'
WHERE last_error_code IS NULL AND starts_with(last_error, 'another repository has taken the path');
UPDATE repositories SET last_error_code = 'moved'
WHERE last_error_code IS NULL AND starts_with(last_error, 'the repository has moved to');
