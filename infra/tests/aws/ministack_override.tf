# Merged into a copy of infra/aws/example. test.sh defines the locals.

provider "aws" {
  s3_use_path_style       = true
  skip_metadata_api_check = true
  max_retries             = 2

  # S3 Control is called at ACCOUNT.HOST, which does not resolve. The proxy also keeps every other host name local.
  http_proxy  = local.plain_url
  https_proxy = local.plain_url
  no_proxy    = "127.0.0.1"

  endpoints {
    s3control = "http://localhost"
  }
}

module "plumbline" {
  public_url        = local.public_url
  account_role_arns = { plan = ["${local.role_prefix}plan"], apply = ["${local.role_prefix}apply"] }

  environment = {
    outbound = { PLUMBLINE_PRIVATE_NETWORKS = "127.0.0.1" }
    callback = { PLUMBLINE_PRIVATE_NETWORKS = "127.0.0.1" }
    # The STS client does not read AWS_ENDPOINT_URL.
    all      = { PLUMBLINE_STS_ENDPOINT = local.aws_url, PLUMBLINE_AWS_PRICES = "off" }
    executor = { PLUMBLINE_STS_ENDPOINT = local.aws_url, PLUMBLINE_TOOL_MIRROR = local.mirror_url }
  }
}
