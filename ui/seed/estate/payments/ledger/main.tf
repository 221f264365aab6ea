resource "terraform_data" "database" {
  input = { size = "db.m6g.large", backup_days = 35 }
}

resource "terraform_data" "api" {
  input = { image = "ledger:4.2.0", size = "t3.large", replicas = 2, database = terraform_data.database.id }
}

output "api_url" {
  value = "https://ledger.example.com"
}
