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
    error_message = "The default connection budget changed; update docs/deploy/aws.md."
  }

  assert {
    condition     = !contains(keys(local.packages), "outbound")
    error_message = "outbound must be a container image by default."
  }

  assert {
    condition     = !contains(keys(aws_secretsmanager_secret.function), "console") && !contains(flatten([for grant in local.grants : tolist(grant.to)]), "console")
    error_message = "console must have no secret and no permission."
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
  ]
}
