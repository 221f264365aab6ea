resource "terraform_data" "database" {
  triggers_replace = { engine = "postgres-17" }
  input            = { size = "db.m6g.large", backup_days = 7, password = var.database_password }
}

resource "terraform_data" "read_replica" {
  input = { size = "db.t3.medium", backup_days = 1, source = terraform_data.database.id }
}

module "events" {
  source = "git::https://git.example.com/infrastructure.git//modules/queue?ref=v1.0.0"
  name   = "order-events"
}

resource "terraform_data" "api" {
  input = { image = "orders-api:2.15.0", size = "t3.medium", replicas = var.api_replicas, log_level = var.log_level }
}

resource "terraform_data" "api_permissions" {
  input = jsonencode({
    Version = "2012-10-17"
    Statement = [
      { Effect = "Allow", Action = ["s3:GetObject", "s3:PutObject"], Resource = "arn:aws:s3:::orders-invoices/*" },
      { Effect = "Allow", Action = ["sqs:SendMessage"], Resource = "arn:aws:sqs:*:*:${module.events.name}" },
    ]
  })
}

moved {
  from = terraform_data.lb
  to   = terraform_data.load_balancer
}

resource "terraform_data" "load_balancer" {
  input = { size = "alb", public = true, target = terraform_data.api.id }
}

import {
  id = "orders-invoices"
  to = terraform_data.invoice_bucket
}

resource "terraform_data" "invoice_bucket" {}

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

output "event_queue" {
  value = module.events.name
}
