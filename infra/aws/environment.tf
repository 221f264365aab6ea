# The functions' environment variables (docs/reference/configuration.md). None of them is a secret.

locals {
  extra_environment = {
    for name in keys(local.functions) : name => merge(lookup(var.environment, "all", {}), lookup(var.environment, name, {}))
  }

  common_environment = {
    PGHOST        = local.database.address
    PGPORT        = local.database.port
    PGDATABASE    = local.database_name
    PGSSLMODE     = "verify-full"
    PGSSLROOTCERT = "/var/task/rds-ca.pem"
    # No function reads it: Lambda replaces a function's execution environments when a variable changes.
    RESTART_TOKEN = var.restart_token
  }

  migrate_environment = merge(local.common_environment, {
    PLUMBLINE_DATABASE_SECRET_ARN = local.database.master_user_secret[0].secret_arn
    PLUMBLINE_ROOT_KEY_SECRET_ARN = aws_secretsmanager_secret.root_key.arn
    PLUMBLINE_FUNCTION_SECRETS    = jsonencode(local.function_secret_arns)
    PLUMBLINE_ADMIN_EMAIL         = var.admin_email
    PLUMBLINE_ADMIN_SECRET_ARN    = aws_secretsmanager_secret.admin.arn
  })

  launcher_environment = {
    PLUMBLINE_OUTBOUND_FUNCTION   = local.outbound_arn
    PLUMBLINE_ECS_CLUSTER         = aws_ecs_cluster.this.arn
    PLUMBLINE_ECS_TASK_DEFINITION = aws_ecs_task_definition.executor["default"].arn
    PLUMBLINE_ECS_SUBNETS         = join(",", local.vpc.executor_subnet_ids)
    PLUMBLINE_ECS_SECURITY_GROUPS = aws_security_group.executors.id
    PLUMBLINE_WARM_EXECUTORS      = tostring(var.warm_executors)
    PLUMBLINE_EXECUTOR_PROFILES = jsonencode({
      for name, profile in var.executor_profiles : name => {
        business_units  = profile.business_units
        task_definition = "${local.executors[name].family}:${aws_ecs_task_definition.executor[name].revision}"
        subnets         = profile.subnet_ids
        security_groups = profile.security_group_ids
      }
    })
  }

  # Not read from the functions' modules, which depend on this environment.
  function_role_prefix = "arn:${local.partition}:iam::${local.account_id}:role/${var.name}"

  own_environment = {
    api = {
      PLUMBLINE_AUDIT_KMS_KEY = aws_kms_key.audit.arn
      PLUMBLINE_AWS_PRINCIPALS = jsonencode({
        executor      = aws_iam_role.executor["task"].arn
        outbound      = "${local.function_role_prefix}-outbound"
        state_buckets = [for name in local.state_bucket_users : "${local.function_role_prefix}-${name}"]
      })
      PLUMBLINE_EXECUTOR_PROFILES = jsonencode({
        for name, profile in var.executor_profiles :
        name => { business_units = profile.business_units, description = profile.description }
      })
    }
    reconciler = { PLUMBLINE_AUDIT_KMS_KEY = aws_kms_key.audit.arn }
    callback = {
      PLUMBLINE_EXECUTOR_ROLE   = aws_iam_role.executor["task"].name
      PLUMBLINE_ISSUER_KMS_KEYS = join(",", aws_kms_key.issuer[*].arn)
    }
  }

  # Lambda freezes idle and replaced execution environments with their connections open, so Postgres must end them.
  # The timeout outlasts any invocation, including the 20 s for which the pool reuses a connection without checking it.
  # Another PGHOST is a pooler, which may reject the option. RDS Proxy also needs RDS_CA_BUNDLE (docs/operations/failover.md).
  session_environment = {
    for name, function in local.functions : name => contains(keys(local.extra_environment[name]), "PGHOST") ? {} : {
      PGOPTIONS = "-c idle_session_timeout=${function.timeout_seconds + 30}s"
    }
  }

  environment = {
    for name in setunion(local.services, local.launchers) : name => merge(
      local.common_environment,
      {
        PLUMBLINE_SECRET_ARN = local.function_secret_arns[name]
        PLUMBLINE_PUBLIC_URL = local.public_url
        PLUMBLINE_BLOBS      = "s3://${aws_s3_bucket.this.bucket}"
        PLUMBLINE_WAKER      = contains(local.wakers, name) ? "sqs:${aws_sqs_queue.wake.url}" : "none"
      },
      local.session_environment[name],
      lookup(local.own_environment, name, {}),
      local.extra_environment[name],
    )
  }
}
