# The eleven functions. A deployment changes them in this order and stops at the first failure:
#   1. migrate, which is then invoked;
#   2. the services, including callback;
#   3. the launchers, so that no new executor calls a callback that is older than itself, and the console, likewise for api.

locals {
  function_defaults = {
    migrate    = { memory_mib = 512, timeout_seconds = 900 }
    api        = { memory_mib = 1024, timeout_seconds = 30 }
    tfstate    = { memory_mib = 1024, timeout_seconds = 30 }
    signin     = { memory_mib = 256, timeout_seconds = 30 }
    webhooks   = { memory_mib = 256, timeout_seconds = 30 }
    callback   = { memory_mib = 1024, timeout_seconds = 30 }
    console    = { memory_mib = 256, timeout_seconds = 10 }
    outbound   = { memory_mib = 2048, timeout_seconds = 870, storage_mib = 2048 }
    drift      = { memory_mib = 256, timeout_seconds = 120 }
    worker     = { memory_mib = 1024, timeout_seconds = 900 }
    reconciler = { memory_mib = 1024, timeout_seconds = 900 }
  }
  functions = {
    for name, limits in local.function_defaults :
    name => merge(limits, { memory_mib = min(limits.memory_mib, var.function_memory_mib_max) })
  }
  launchers   = toset(["worker", "reconciler"])
  services    = setsubtract(keys(local.functions), setunion(local.launchers, ["migrate", "console"]))
  concurrency = { for name, count in merge(var.reserved_concurrency, { migrate = 1 }) : name => var.shared_concurrency ? -1 : count }
  deployed    = merge(module.service, module.launcher, { migrate = module.migrate, console = module.console })

  packages = {
    for name in keys(local.functions) : name => replace(var.package_path, "{function}", name)
    if name != "outbound" || length(var.outbound_layer_arns) > 0
  }
  outbound_image = one([
    for digest in var.outbound_image_digest[*] : "${aws_ecr_repository.this["outbound"].repository_url}@${digest}"
  ])
  # Not read from the function, because policies that refer to it are created before it.
  outbound_arn = "arn:${local.partition}:lambda:${local.region}:${local.account_id}:function:${var.name}-outbound"

  function_shared = {
    subnet_ids         = local.vpc.function_subnet_ids
    security_group_id  = aws_security_group.functions.id
    log_retention_days = var.log_retention_days
    log_key_arn        = aws_kms_key.data.arn
  }
}

module "migrate" {
  source = "./modules/function"

  name        = "${var.name}-migrate"
  package     = local.packages.migrate
  limits      = local.functions.migrate
  concurrency = local.concurrency.migrate
  environment = merge(local.migrate_environment, local.extra_environment.migrate)
  permissions = local.migrate_permissions
  shared      = local.function_shared
}

# A failed invocation is not recorded in the state, so the next apply repeats it.
resource "aws_lambda_invocation" "migrate" {
  function_name = module.migrate.name
  input         = "{}"

  triggers = {
    package     = filesha256(local.packages.migrate)
    environment = sha256(jsonencode(merge(local.migrate_environment, local.extra_environment.migrate)))
  }

  depends_on = [aws_vpc_security_group_egress_rule.functions, aws_vpc_security_group_ingress_rule.database]
}

module "service" {
  source   = "./modules/function"
  for_each = local.services

  name        = "${var.name}-${each.key}"
  package     = lookup(local.packages, each.key, null)
  image       = each.key == "outbound" ? local.outbound_image : null
  layer_arns  = each.key == "outbound" ? var.outbound_layer_arns : []
  limits      = local.functions[each.key]
  concurrency = local.concurrency[each.key]
  environment = local.environment[each.key]
  permissions = local.permissions[each.key]
  shared      = local.function_shared

  depends_on = [aws_lambda_invocation.migrate, aws_ecr_repository_policy.outbound]
}

module "launcher" {
  source   = "./modules/function"
  for_each = local.launchers

  name        = "${var.name}-${each.key}"
  package     = local.packages[each.key]
  limits      = local.functions[each.key]
  concurrency = local.concurrency[each.key]
  environment = merge(local.launcher_environment, local.environment[each.key])
  permissions = local.permissions[each.key]
  shared      = local.function_shared

  depends_on = [module.service]
}

# It serves static files, so it has no secret, no database and no permission except to write its logs.
module "console" {
  source = "./modules/function"

  name        = "${var.name}-console"
  package     = local.packages.console
  limits      = local.functions.console
  concurrency = local.concurrency.console
  environment = merge({ RESTART_TOKEN = var.restart_token }, local.extra_environment.console)
  permissions = []
  shared      = local.function_shared
  in_vpc      = false

  depends_on = [module.service]
}
