resource "terraform_data" "database" {
  triggers_replace = { engine = "postgres-15" }
  input            = { size = "db.t3.large", backup_days = 7, password = var.database_password }
}

resource "terraform_data" "api" {
  input = { image = "orders-api:2.14.0", size = "t3.medium", replicas = var.api_replicas, log_level = var.log_level }
}

resource "terraform_data" "api_permissions" {
  input = jsonencode({
    Version = "2012-10-17"
    Statement = [
      { Effect = "Allow", Action = ["s3:GetObject"], Resource = "arn:aws:s3:::orders-invoices/*" },
    ]
  })
}

resource "terraform_data" "lb" {
  input = { size = "alb", public = true, target = terraform_data.api.id }
}

resource "terraform_data" "export_worker" {
  input = { image = "orders-export:1.3.2", size = "t3.medium" }
}

output "api_url" {
  value = "https://orders.example.com"
}

output "database_engine" {
  value = terraform_data.database.triggers_replace.engine
}

output "database_url" {
  value     = "postgres://orders:${var.database_password}@${terraform_data.database.id}.db.example.com/orders"
  sensitive = true
}
