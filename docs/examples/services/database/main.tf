terraform {
  required_version = ">= 1.5"
  required_providers {
    postgresql = { source = "cyrilgdn/postgresql", version = "~> 1.26" }
    random     = { source = "hashicorp/random", version = "~> 3.6" }
  }
}

variable "plumbline_name" {
  description = "Set by Plumbline. It is unique, and does not change when the instance is renamed."
  type        = string
}

variable "server" {
  description = "The PostgreSQL server, and a user that can create databases and roles."
  type = object({
    host     = string
    port     = optional(number, 5432)
    username = optional(string, "postgres")
    sslmode  = optional(string, "require")
  })
}

variable "postgres_admin_password" {
  description = "The password of that user."
  type        = string
  sensitive   = true
}

variable "connections" {
  type = number
}

variable "encoding" {
  description = "A new encoding replaces the database."
  type        = string
}

variable "password_version" {
  description = "A new number rotates the password."
  type        = number
}

provider "postgresql" {
  host      = var.server.host
  port      = var.server.port
  username  = var.server.username
  password  = var.postgres_admin_password
  sslmode   = var.server.sslmode
  superuser = false
}

# The health check signs in as the owner, like the application does.
provider "postgresql" {
  alias     = "owner"
  host      = var.server.host
  port      = var.server.port
  username  = var.plumbline_name
  password  = random_password.owner.result
  sslmode   = var.server.sslmode
  superuser = false
}

resource "random_password" "owner" {
  length  = 32
  special = false
  keepers = { version = var.password_version }
}

resource "postgresql_role" "owner" {
  name     = var.plumbline_name
  login    = true
  password = random_password.owner.result
}

resource "postgresql_database" "main" {
  name             = var.plumbline_name
  owner            = postgresql_role.owner.name
  encoding         = var.encoding
  lc_collate       = "C"
  lc_ctype         = "C"
  connection_limit = var.connections
}

# By default, every role on the server can connect to a new database.
resource "postgresql_grant" "no_other_roles" {
  database    = postgresql_database.main.name
  role        = "public"
  object_type = "database"
  privileges  = []

  lifecycle {
    replace_triggered_by = [postgresql_database.main.id]
  }
}

check "database_answers" {
  data "postgresql_schemas" "main" {
    provider               = postgresql.owner
    database               = postgresql_database.main.name
    include_system_schemas = true
  }

  assert {
    condition     = contains(data.postgresql_schemas.main.schemas, "pg_catalog")
    error_message = "The database does not answer."
  }
}

output "endpoint" {
  value = "${var.server.host}:${var.server.port}"
}

output "url" {
  value     = "postgres://${postgresql_role.owner.name}:${random_password.owner.result}@${var.server.host}:${var.server.port}/${postgresql_database.main.name}?sslmode=${var.server.sslmode}"
  sensitive = true
}
