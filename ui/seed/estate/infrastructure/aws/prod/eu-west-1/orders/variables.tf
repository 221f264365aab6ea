variable "database_password" {
  type      = string
  sensitive = true
}

variable "api_replicas" {
  type    = number
  default = 2
}

variable "log_level" {
  type    = string
  default = "info"
}
