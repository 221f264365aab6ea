-- The delivery of a push names its author, so it is no longer purged.
DROP INDEX deliveries_by_age;
CREATE INDEX deliveries_by_age ON deliveries (created_at) WHERE sender_account IS NULL;

CREATE OR REPLACE FUNCTION has_working_webhook(repository uuid) RETURNS boolean LANGUAGE sql STABLE AS $$
    SELECT EXISTS (
        SELECT 1 FROM public.repositories r JOIN public.deliveries d ON d.repository_id = r.id
        WHERE r.id = repository AND r.last_error IS NULL
          AND d.created_at > greatest(r.unannounced_at, (SELECT public.plumbline_now()) - interval '30 days')
          AND d.created_at >= coalesce((
              SELECT c.updated_at FROM public.unit_config c
              WHERE c.business_unit_id = r.business_unit_id AND c.key = 'webhook.secret'), '-infinity'))
$$;
