# The secrets are created empty and migrate writes their values, so no value reaches the Terraform state.

resource "aws_secretsmanager_secret" "root_key" {
  #checkov:skip=CKV2_AWS_57:A rotation must re-encrypt the database; see docs/operations/backup-and-restore.md.
  name        = "${var.name}/root-key"
  description = "Root encryption key. No stored secret can be decrypted without it."
  kms_key_id  = aws_kms_key.data.arn

  recovery_window_in_days = local.secret_recovery_days

  lifecycle {
    prevent_destroy = true
  }
}

resource "aws_secretsmanager_secret" "admin" {
  #checkov:skip=CKV2_AWS_57:It holds only an initial password, which the admin changes in Plumbline.
  name        = "${var.name}/admin"
  description = "Email address and initial password of the first superadmin"
  kms_key_id  = aws_kms_key.data.arn

  recovery_window_in_days = local.secret_recovery_days
}

resource "aws_secretsmanager_secret" "function" {
  #checkov:skip=CKV2_AWS_57:Functions read their secret only at startup, so a rotation needs migrate and a restart.
  for_each = setsubtract(keys(local.functions), ["migrate", "console"])

  name        = "${var.name}/functions/${each.key}"
  description = "Database login, derived keys and secret settings of ${each.key}"
  kms_key_id  = aws_kms_key.data.arn

  recovery_window_in_days = local.secret_recovery_days
}

locals {
  # A deleted secret keeps its name until the window ends, which would block the next trial.
  secret_recovery_days = var.trial ? 0 : 30
  function_secret_arns = { for name, secret in aws_secretsmanager_secret.function : name => secret.arn }
}
