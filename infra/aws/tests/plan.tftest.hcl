# Plans against a mock provider. infra/tests/aws applies the module to an emulator.

mock_provider "aws" {
  mock_data "aws_availability_zones" {
    defaults = { names = ["eu-west-1a", "eu-west-1b", "eu-west-1c"] }
  }

  mock_data "aws_caller_identity" {
    defaults = { account_id = "111122223333" }
  }

  mock_data "aws_partition" {
    defaults = { partition = "aws" }
  }

  mock_data "aws_region" {
    defaults = { region = "eu-west-1" }
  }
}

variables {
  admin_email = "admin@example.com"
  # A plan only hashes the packages, so any file will do.
  package_path          = "versions.tf"
  executor_image_digest = "sha256:1111111111111111111111111111111111111111111111111111111111111111"
  outbound_image_digest = "sha256:2222222222222222222222222222222222222222222222222222222222222222"
}

run "defaults_share_one_nat_gateway_and_fit_the_connection_budget" {
  command = plan

  assert {
    condition     = length(aws_subnet.this) == 6 && keys(aws_nat_gateway.this) == ["eu-west-1a"]
    error_message = "Expected three subnets in each of two zones, and one NAT gateway."
  }

  assert {
    condition     = output.database_connections == { planned = 111, budget = 135 }
    error_message = "The default connection budget changed; update infra/aws/README.md and the quota in docs/deploy/aws.md."
  }

  assert {
    condition     = !contains(keys(local.packages), "outbound")
    error_message = "outbound must be a container image by default."
  }

  assert {
    condition     = local.functions == local.function_defaults
    error_message = "The default memory limit must lower no function's memory."
  }

  assert {
    condition     = !contains(keys(aws_secretsmanager_secret.function), "console") && !contains(flatten([for grant in local.grants : tolist(grant.to)]), "console")
    error_message = "console must have no secret and no permission."
  }
}

run "functions_behind_the_gateway_are_kept_active" {
  command = plan

  assert {
    condition = alltrue([
      for name in ["api", "callback", "signin", "tfstate", "webhooks"] :
      jsondecode(aws_cloudwatch_event_target.schedule[name].input).requestContext.http.method == "GET"
    ])
    error_message = "Each function in the VPC that serves HTTP needs a daily request."
  }
}

run "production_data_is_protected" {
  command = plan

  assert {
    condition = alltrue([
      length(terraform_data.production) == 1, !aws_s3_bucket.this.force_destroy, local.database.deletion_protection,
      !local.database.skip_final_snapshot, !local.database.delete_automated_backups,
      aws_ecr_repository.this["executor"].force_delete != true, aws_secretsmanager_secret.root_key.recovery_window_in_days == 30,
    ])
    error_message = "A default installation must keep every protection."
  }
}

run "idle_sessions_end_after_the_longest_invocation" {
  command = plan

  variables {
    environment = { signin = { PGHOST = "pooler.example.com" } }
  }

  assert {
    condition     = local.environment.api.PGOPTIONS == "-c idle_session_timeout=60s" && local.environment.worker.PGOPTIONS == "-c idle_session_timeout=930s"
    error_message = "Each function's sessions must end 30 s after its timeout."
  }

  assert {
    condition     = !contains(keys(local.environment.signin), "PGOPTIONS")
    error_message = "A pooler must get no session option."
  }
}

run "a_trial_reserves_nothing_and_leaves_nothing" {
  command = plan

  variables {
    trial                    = true
    function_memory_mib_max  = 512
    shared_concurrency       = true
    reserved_concurrency     = { worker = 2 }
    database_max_connections = 80
    environment              = { all = { PLUMBLINE_LIMIT_EXECUTORS_MAX = "2" } }
  }

  assert {
    condition     = toset(values(local.concurrency)) == toset([-1]) && aws_lambda_event_source_mapping.wake.scaling_config[0].maximum_concurrency == 2
    error_message = "No function must reserve concurrency, and the queue must still limit the workers."
  }

  assert {
    condition = alltrue([
      length(terraform_data.production) == 0, aws_s3_bucket.this.force_destroy, !local.database.deletion_protection,
      local.database.skip_final_snapshot, local.database.delete_automated_backups,
      aws_ecr_repository.this["executor"].force_delete, aws_kms_key.data.deletion_window_in_days == 7,
      aws_secretsmanager_secret.root_key.recovery_window_in_days == 0, aws_secretsmanager_secret.function["api"].recovery_window_in_days == 0,
    ])
    error_message = "Nothing must block or outlast the destruction of a trial."
  }

  assert {
    condition     = output.requirements.executors_max == 2 && output.requirements.warm_executors == 0 && output.requirements.concurrency_max == 60
    error_message = "The preflight must get the trial's limits."
  }

  assert {
    condition     = toset([for limits in local.functions : limits.memory_mib]) == toset([256, 512]) && local.functions.outbound.storage_mib == 2048
    error_message = "The memory limit must lower only the memory of larger functions."
  }
}

run "each_zone_can_have_a_nat_gateway" {
  command = plan

  variables {
    new_vpc = { availability_zones = ["eu-west-1a", "eu-west-1b", "eu-west-1c"], nat_per_zone = true }
  }

  assert {
    condition     = length(aws_nat_gateway.this) == 3 && length(toset(values(aws_subnet.this)[*].cidr_block)) == 9
    error_message = "Expected three NAT gateways and nine different subnets."
  }
}

run "an_existing_vpc_and_a_domain_are_used" {
  command = plan

  variables {
    existing_vpc = { id = "vpc-1", function_subnet_ids = ["subnet-1", "subnet-2"], executor_subnet_ids = ["subnet-3"] }
    domain = {
      name            = "plumbline.example.com"
      certificate_arn = "arn:aws:acm:eu-west-1:111122223333:certificate/1"
      hosted_zone_id  = "Z1"
    }
  }

  assert {
    condition     = length(aws_vpc.this) + length(aws_subnet.this) + length(aws_nat_gateway.this) == 0
    error_message = "No network must be created."
  }

  assert {
    condition     = aws_db_subnet_group.this.subnet_ids == toset(["subnet-1", "subnet-2"]) && local.launcher_environment.PLUMBLINE_ECS_SUBNETS == "subnet-3"
    error_message = "The database and the executors must use their own subnets."
  }

  assert {
    condition     = output.url == "https://plumbline.example.com" && aws_route53_record.this[0].zone_id == "Z1"
    error_message = "The domain must be the public URL and have a DNS record."
  }
}

run "each_executor_profile_has_a_task_definition_that_launchers_may_run" {
  command = plan

  variables {
    executor_profiles = {
      large = { business_units = ["*"], description = "16 GiB", cpu = 2048, memory_mib = 16384 }
      private = {
        business_units     = ["data"]
        image_digest       = "sha256:3333333333333333333333333333333333333333333333333333333333333333"
        subnet_ids         = ["subnet-9"]
        security_group_ids = ["sg-9"]
      }
    }
  }

  override_resource {
    target          = aws_ecs_task_definition.executor
    override_during = plan
    values          = { revision = 7 }
  }

  override_resource {
    target          = aws_ecr_repository.this
    override_during = plan
    values          = { repository_url = "registry.example.com/plumbline" }
  }

  assert {
    condition = { for name, task in aws_ecs_task_definition.executor : task.family => "${task.cpu}/${task.memory}" } == {
      plumbline-executor         = "1024/4096"
      plumbline-executor-large   = "2048/16384"
      plumbline-executor-private = "1024/4096"
    }
    error_message = "A profile must have its own size, or else the default's."
  }

  assert {
    condition     = alltrue([for task in aws_ecs_task_definition.executor : one(jsondecode(task.container_definitions)).memory == tonumber(task.memory)])
    error_message = "The container must have its task's memory limit, or the supervisor cannot see the limit."
  }

  assert {
    condition     = local.executors.large.image_digest == var.executor_image_digest && startswith(local.executors.private.image_digest, "sha256:3333")
    error_message = "A profile must have its own image, or else the default's."
  }

  assert {
    condition = toset(one([for grant in local.grants : grant.resources if contains(grant.actions, "ecs:RunTask")])) == toset([
      for suffix in ["", "-large", "-private"] : "arn:aws:ecs:eu-west-1:111122223333:task-definition/plumbline-executor${suffix}:*"
    ])
    error_message = "RunTask must be allowed for exactly the executors' families."
  }

  assert {
    condition = local.launcher_environment.PLUMBLINE_EXECUTOR_PROFILES == jsonencode({
      large   = { business_units = ["*"], task_definition = "plumbline-executor-large:7", subnets = null, security_groups = null }
      private = { business_units = ["data"], task_definition = "plumbline-executor-private:7", subnets = ["subnet-9"], security_groups = ["sg-9"] }
    })
    error_message = "The launchers must get each profile's grant, revision and network."
  }

  assert {
    condition     = jsondecode(local.own_environment.api.PLUMBLINE_EXECUTOR_PROFILES).large.description == "16 GiB"
    error_message = "api must be able to list the profiles."
  }
}

run "an_executor_profile_needs_a_size_that_fargate_has" {
  command = plan

  variables {
    executor_profiles = { large = { business_units = ["*"], memory_mib = 16384 } }
  }

  expect_failures = [var.executor_profiles]
}

run "a_restored_database_can_be_activated" {
  command = plan

  variables {
    databases = {
      main     = {}
      retained = { source_resource_id = "db-EXAMPLE" }
      snapshot = { snapshot_identifier = "before-upgrade" }
      noon     = { source_database = "main", restore_time = "2026-03-01T12:00:00Z" }
    }
    active_database = "noon"
  }

  assert {
    condition     = output.database_identifier == "plumbline-noon" && local.database.restore_to_point_in_time[0].source_db_instance_identifier == "plumbline-main"
    error_message = "The installation must use the point-in-time restore of main."
  }

  assert {
    condition     = aws_db_instance.this["snapshot"].snapshot_identifier == "before-upgrade"
    error_message = "The snapshot must be restored."
  }

  assert {
    condition     = aws_db_instance.this["retained"].restore_to_point_in_time[0].source_dbi_resource_id == "db-EXAMPLE"
    error_message = "The retained backups must be restored."
  }
}

run "concurrency_and_pool_sizes_must_fit_the_connection_budget" {
  command = plan

  variables {
    reserved_concurrency = { api = 30 }
    environment          = { api = { PLUMBLINE_POOL_SIZE = "2" } }
  }

  expect_failures = [aws_db_parameter_group.this]
}

run "warm_executors_reach_the_launchers_and_the_preflight" {
  command = plan

  variables {
    warm_executors = 2
  }

  assert {
    condition     = local.launcher_environment.PLUMBLINE_WARM_EXECUTORS == "2" && output.requirements.warm_executors == 2
    error_message = "The launchers or the preflight do not get warm_executors."
  }
}

run "invalid_variables_are_rejected" {
  command = plan

  variables {
    name                  = "Plumbline"
    admin_email           = "admin"
    package_path          = "missing/{function}.zip"
    executor_image_digest = "latest"
    outbound_image_digest = null
    environment           = { api = { PGPASSWORD = "example" } }
    reserved_concurrency  = { worker = 1 }
    executor_size         = { cpu = 512, memory_mib = 8192 }
    public_url            = "http://plumbline.example.com"
    domain                = { name = "https://example.com", certificate_arn = "1" }
    existing_vpc          = { id = "vpc-1", function_subnet_ids = ["subnet-1", "subnet-2"], executor_subnet_ids = ["subnet-2"] }
    new_vpc               = { cidr_block = "10.0.0.0/24" }
    databases             = { main = { deletion_protection = false } }
    database_instance     = { backup_retention_days = 0 }

    function_memory_mib_max = 256
    warm_executors          = 1.5
  }

  expect_failures = [
    var.name,
    var.admin_email,
    var.package_path,
    var.executor_image_digest,
    var.outbound_image_digest,
    var.environment,
    var.reserved_concurrency,
    var.executor_size,
    var.public_url,
    var.domain,
    var.existing_vpc,
    var.new_vpc,
    var.active_database,
    var.database_instance,
    var.function_memory_mib_max,
    var.warm_executors,
  ]
}
