variable "nodes" {
  type = number
}

variable "engine_version" {
  type = string
}

resource "terraform_data" "cluster" {
  input = { name = "search", engine_version = var.engine_version }
}

resource "terraform_data" "node" {
  count = var.nodes
  input = { cluster = terraform_data.cluster.id, size = "t3.large" }
}

output "endpoint" {
  value = "https://search.staging.example.com"
}

output "nodes" {
  value = [for index in range(var.nodes) : "search-${index}.staging.example.com"]
}

output "admin_token" {
  value     = sha1(terraform_data.cluster.id)
  sensitive = true
}
