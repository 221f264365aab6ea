# One Lambda function, with its own role and log group.

locals {
  is_zip = var.package != null

  network_actions = [
    "ec2:AssignPrivateIpAddresses",
    "ec2:CreateNetworkInterface",
    "ec2:DeleteNetworkInterface",
    "ec2:DescribeNetworkInterfaces",
    "ec2:DescribeSubnets",
    "ec2:UnassignPrivateIpAddresses",
  ]
  # The Lambda service needs these actions on all resources. Only calls from the function's code have the condition key.
  network_statements = [
    { Effect = "Allow", Action = local.network_actions, Resource = "*" },
    { Effect = "Deny", Action = local.network_actions, Resource = "*", Condition = { Null = { "lambda:SourceFunctionArn" = "false" } } },
  ]
}

resource "aws_cloudwatch_log_group" "this" {
  name              = "/aws/lambda/${var.name}"
  retention_in_days = var.shared.log_retention_days
  kms_key_id        = var.shared.log_key_arn
}

resource "aws_iam_role" "this" {
  name = var.name

  assume_role_policy = jsonencode({
    Version   = "2012-10-17"
    Statement = [{ Effect = "Allow", Principal = { Service = "lambda.amazonaws.com" }, Action = "sts:AssumeRole" }]
  })
}

resource "aws_iam_role_policy" "this" {
  name = "function"
  role = aws_iam_role.this.id

  policy = jsonencode({
    Version = "2012-10-17"
    Statement = concat(
      [{ Effect = "Allow", Action = ["logs:CreateLogStream", "logs:PutLogEvents"], Resource = "${aws_cloudwatch_log_group.this.arn}:*" }],
      [for statement in local.network_statements : statement if var.in_vpc],
      [
        for permission in var.permissions : merge(
          { Effect = "Allow", Action = permission.actions, Resource = permission.resources },
          permission.condition == null ? {} : { Condition = permission.condition },
        )
      ],
    )
  })
}

resource "aws_lambda_function" "this" {
  #checkov:skip=CKV_AWS_50:The functions export OpenTelemetry traces instead of using X-Ray.
  #checkov:skip=CKV_AWS_116:Events carry no work: Postgres is the queue and keeps the dead letters.
  #checkov:skip=CKV_AWS_173:The environment holds no secret.
  #checkov:skip=CKV_AWS_272:Terraform uploads the packages directly, and AWS Signer cannot sign images for Lambda.
  function_name = var.name
  role          = aws_iam_role.this.arn
  architectures = ["x86_64"]

  package_type     = local.is_zip ? "Zip" : "Image"
  image_uri        = var.image
  filename         = var.package
  source_code_hash = local.is_zip ? filebase64sha256(var.package) : null
  runtime          = local.is_zip ? "provided.al2023" : null
  handler          = local.is_zip ? "bootstrap" : null
  layers           = var.layer_arns

  memory_size                    = var.limits.memory_mib
  timeout                        = var.limits.timeout_seconds
  reserved_concurrent_executions = var.concurrency

  ephemeral_storage {
    size = var.limits.storage_mib
  }

  environment {
    variables = var.environment
  }

  dynamic "vpc_config" {
    for_each = var.in_vpc ? [var.shared] : []

    content {
      subnet_ids         = vpc_config.value.subnet_ids
      security_group_ids = [vpc_config.value.security_group_id]
    }
  }

  depends_on = [aws_iam_role_policy.this]
}
