resource "terraform_data" "zone" {
  input = { name = "example.com" }
}

resource "terraform_data" "record" {
  for_each = { www = "192.0.2.10", orders = "192.0.2.20", static = "192.0.2.30", mail = "192.0.2.40" }
  input    = { zone = terraform_data.zone.id, name = each.key, address = each.value }
}

output "zone_id" {
  value = terraform_data.zone.id
}
