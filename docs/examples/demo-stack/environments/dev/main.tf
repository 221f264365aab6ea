terraform {
  required_version = ">= 1.10"
}

variable "services" {
  description = "Services to run, by name."
  type = map(object({
    replicas = number
    port     = number
  }))
}

variable "admin_token" {
  description = "Set per run; hidden in logs and plans."
  type        = string
  sensitive   = true
  default     = "unset"
}

module "service" {
  source   = "../../modules/service"
  for_each = var.services

  name     = each.key
  replicas = each.value.replicas
  port     = each.value.port
}

resource "terraform_data" "admin" {
  input = { token = var.admin_token }
}

output "addresses" {
  description = "Address of each service."
  value       = { for name, service in module.service : name => service.address }
}

output "admin_token" {
  value     = terraform_data.admin.output.token
  sensitive = true
}
