variable "cidr" {
  type = string
}

variable "zones" {
  type = list(string)
}

resource "terraform_data" "vpc" {
  input = { cidr = var.cidr }
}

resource "terraform_data" "subnet" {
  for_each = { for index, zone in var.zones : zone => cidrsubnet(var.cidr, 4, index) }
  input    = { vpc = terraform_data.vpc.id, zone = each.key, cidr = each.value }
}

resource "terraform_data" "nat_gateway" {
  for_each = terraform_data.subnet
  input    = { subnet = each.value.id, size = "nat" }
}

output "vpc_id" {
  value = terraform_data.vpc.id
}

output "subnets" {
  value = { for zone, subnet in terraform_data.subnet : zone => subnet.input.cidr }
}
