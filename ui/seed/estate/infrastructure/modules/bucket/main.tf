variable "plumbline_name" {
  type = string
}

variable "quota_gb" {
  type = number
}

variable "versioning" {
  type    = bool
  default = false
}

variable "storage_class" {
  type    = string
  default = "standard"
}

variable "retention_days" {
  type    = number
  default = 30
}

resource "terraform_data" "bucket" {
  input = {
    name           = var.plumbline_name
    quota_gb       = var.quota_gb
    versioning     = var.versioning
    storage_class  = var.storage_class
    retention_days = var.retention_days
  }
}

output "url" {
  value = "https://${var.plumbline_name}.storage.example.com"
}

output "access_key" {
  value     = sha1(terraform_data.bucket.id)
  sensitive = true
}
