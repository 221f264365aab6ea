variable "aliases" {
  type = list(string)
}

locals {
  certificate_names = ["www.example.com", "static.example.com"]
}

resource "terraform_data" "certificate" {
  input = { names = local.certificate_names }
}

resource "terraform_data" "distribution" {
  input = { aliases = var.aliases, certificate = terraform_data.certificate.id }

  lifecycle {
    precondition {
      condition     = length(setsubtract(var.aliases, local.certificate_names)) == 0
      error_message = "The certificate does not cover ${join(", ", setsubtract(var.aliases, local.certificate_names))}."
    }
  }
}
