-- Whether the Secret `d` of the instance `i` can be written or removed now. It is not removed before its replacement exists.
d.due_at <= plumbline_now() AND CASE WHEN d.is_wanted THEN i.status = 'ready' ELSE NOT EXISTS (
    SELECT 1 FROM delivered_secrets other WHERE other.instance_id = i.id AND other.is_wanted AND other.written_at IS NULL
) END
