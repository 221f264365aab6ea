-- An apply is decided again by the rule that approved it. These approvals have only the rule's name.
UPDATE runs r SET automatic_approval = r.automatic_approval || jsonb_build_object('rule_id', a.id)
FROM auto_apply_rules a
WHERE r.status = 'applying' AND r.automatic_approval ->> 'kind' = 'auto_apply' AND NOT r.automatic_approval ? 'rule_id'
  AND a.business_unit_id = r.business_unit_id AND a.name = r.automatic_approval ->> 'rule';
