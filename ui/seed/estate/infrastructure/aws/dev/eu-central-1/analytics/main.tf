resource "terraform_data" "warehouse" {
  input = { size = "db.t3.medium", backup_days = 14 }
}

resource "terraform_data" "reports_bucket" {
  input = { name = "analytics-reports", public = true }
}
