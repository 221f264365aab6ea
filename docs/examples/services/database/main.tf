terraform {
  required_version = ">= 1.10"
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

  # A limit on the database would also block the admin, who could then not resize a database that has reached it.
  connection_limit = var.connections
}

# Only a superuser or a member of the owner role can alter the database or revoke privileges on it.
resource "postgresql_grant_role" "admin" {
  role       = var.server.username
  grant_role = postgresql_role.owner.name

  # Since PostgreSQL 16, a role's creator has a second membership with this option, which the provider mistakes for this one.
  lifecycle {
    ignore_changes = [with_admin_option]
  }
}

resource "postgresql_database" "main" {
  name       = var.plumbline_name
  owner      = postgresql_role.owner.name
  encoding   = var.encoding
  lc_collate = "C"
  lc_ctype   = "C"

  depends_on = [postgresql_grant_role.admin]
}

# The provider cannot see that a database has the default privileges, as after a restore that omits them.
# It does see that this grant is missing, which shows as drift and repeats the revocation below.
resource "postgresql_grant" "admin" {
  database    = postgresql_database.main.name
  role        = var.server.username
  object_type = "database"
  privileges  = ["CONNECT"]

  lifecycle {
    replace_triggered_by = [postgresql_database.main.id]
  }
}

# By default, every role on the server can connect to a new database.
resource "postgresql_grant" "no_other_roles" {
  database    = postgresql_database.main.name
  role        = "public"
  object_type = "database"
  privileges  = []

  lifecycle {
    replace_triggered_by = [postgresql_grant.admin]
  }
}

# No data source reads privileges, and during a plan, the grant above has its planned value. This copy keeps the server's value.
resource "postgresql_grant" "observed" {
  database    = postgresql_grant.no_other_roles.database
  role        = "public"
  object_type = "database"
  privileges  = []

  lifecycle {
    ignore_changes       = [privileges]
    replace_triggered_by = [postgresql_database.main.id]
  }
}

locals {
  # The copy is read before an apply, so it does not show what the apply has revoked.
  public_privileges = terraform.applying ? postgresql_grant.no_other_roles.privileges : postgresql_grant.observed.privileges
}

check "database_is_isolated" {
  assert {
    condition     = !contains(coalesce(local.public_privileges, []), "CONNECT")
    error_message = "Every role on the server can connect to the database."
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
