variable "name" {
  type = string
}

resource "terraform_data" "dead_letters" {
  input = { name = "${var.name}-dead-letters", retention_days = 14 }
}

resource "terraform_data" "queue" {
  input = { name = var.name, retention_days = 4, dead_letters = terraform_data.dead_letters.id }
}

output "name" {
  value = var.name
}
