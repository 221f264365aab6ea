# What starts the background functions: a queue for the worker, and schedules for the reconciler and drift.

# A message is only a hint that Postgres has work. The reconciler covers lost messages, so there is no dead-letter queue.
resource "aws_sqs_queue" "wake" {
  name                              = "${var.name}-wake"
  visibility_timeout_seconds        = local.functions.worker.timeout_seconds
  message_retention_seconds         = 3600
  kms_master_key_id                 = aws_kms_key.data.arn
  kms_data_key_reuse_period_seconds = 3600
}

resource "aws_lambda_event_source_mapping" "wake" {
  event_source_arn = aws_sqs_queue.wake.arn
  function_name    = module.launcher["worker"].arn
  batch_size       = 10

  # A throttled batch would stay invisible for the whole visibility timeout.
  scaling_config {
    maximum_concurrency = var.reserved_concurrency.worker
  }
}

# The worker wakes itself and invokes outbound each time. Lambda would stop either after about 16 rounds.
resource "aws_lambda_function_recursion_config" "this" {
  for_each = toset(["worker", "outbound"])

  function_name  = local.deployed[each.key].name
  recursive_loop = "Allow"
}

locals {
  schedules = { reconciler = "rate(1 minute)", drift = "rate(5 minutes)" }

  # Lambda deactivates a function in a VPC after weeks without an invocation, and then rejects requests while it restores it.
  # So those that answer users get a daily request for a path that they do not serve.
  kept_active = setsubtract(local.http_functions, ["console"])
  daily_request = jsonencode({
    version        = "2.0"
    routeKey       = "$default"
    rawPath        = "/keep-active"
    rawQueryString = ""
    headers        = { host = "localhost" }
    requestContext = {
      stage     = "$default"
      timeEpoch = 0
      http      = { method = "GET", path = "/keep-active", protocol = "HTTP/1.1", sourceIp = "127.0.0.1" }
    }
    isBase64Encoded = false
  })

  rates = merge(local.schedules, { for name in local.kept_active : name => "rate(1 day)" })
}

resource "aws_cloudwatch_event_rule" "schedule" {
  for_each = local.rates

  name                = "${var.name}-${each.key}"
  schedule_expression = each.value
}

resource "aws_lambda_permission" "schedule" {
  for_each = local.rates

  statement_id  = "schedule"
  function_name = local.deployed[each.key].name
  action        = "lambda:InvokeFunction"
  principal     = "events.amazonaws.com"
  source_arn    = aws_cloudwatch_event_rule.schedule[each.key].arn
}

resource "aws_cloudwatch_event_target" "schedule" {
  for_each = local.rates

  rule  = aws_cloudwatch_event_rule.schedule[each.key].name
  arn   = local.deployed[each.key].arn
  input = contains(local.kept_active, each.key) ? local.daily_request : null

  depends_on = [aws_lambda_permission.schedule]
}

# The next tick does the work of a failed or throttled one, so retries would only pile up.
resource "aws_lambda_function_event_invoke_config" "schedule" {
  for_each = local.schedules

  function_name                = local.deployed[each.key].name
  maximum_retry_attempts       = 0
  maximum_event_age_in_seconds = 60
}
