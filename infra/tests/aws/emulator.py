"""Runs ministack on loopback, with the stand-ins that README.md lists. Needs the Python of the pinned ministack."""

import argparse
import asyncio
import functools
import json
import os
import secrets
import signal
from collections.abc import Callable
from importlib import import_module
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("--aws-port", type=int, required=True, help="AWS APIs, over TLS")
parser.add_argument("--gateway-port", type=int, required=True, help="the HTTP API, over TLS")
parser.add_argument("--plain-port", type=int, required=True, help="task credentials, and the proxy for S3 Control")
parser.add_argument("--database-port", type=int, required=True)
parser.add_argument("--database-password-file", type=Path, required=True)
parser.add_argument("--cert", required=True)
parser.add_argument("--key", required=True)
options = parser.parse_args()

# Not the gateway's host, so clients drop their credentials on a redirect, as they do on AWS.
S3_ADDRESS = f"127.0.0.2:{options.aws_port}"

# ministack reads its settings when it is imported. Functions inherit them.
os.environ.update(
    AUTH="true",
    BIND_HOST="127.0.0.1",
    GATEWAY_PORT=str(options.aws_port),
    # The default depends on the machine's memory.
    LAMBDA_ACCOUNT_CONCURRENCY="1000",
    SFTP_ENABLED="0",
    IOT_MTLS_ENABLED="0",
    AWS_ENDPOINT_URL=f"https://127.0.0.1:{options.aws_port}",
    AWS_ENDPOINT_URL_S3=f"https://{S3_ADDRESS}",
    AWS_EC2_METADATA_DISABLED="true",
)
ministack = import_module("ministack.app")
iam_actions = import_module("ministack.core.iam_actions")
apigateway, ec2, ecs, functions, rds, secrets_manager, sts = (
    import_module(f"ministack.services.{name}")
    for name in ("apigateway", "ec2", "ecs", "lambda_svc", "rds", "secretsmanager", "sts")
)

PAYLOAD_BYTES_MAX = 6 << 20

Function = Callable[..., Any]
task_credentials: dict[str, dict[str, str]] = {}


def wraps(module: object, name: str) -> Callable[[Function], None]:
    """Replaces a function of ministack. The replacement gets the original as its first argument."""
    return lambda replacement: setattr(module, name, functools.partial(replacement, getattr(module, name)))


# RDS: the instance is the test's Postgres, and it has a managed secret.


@wraps(rds, "_get_docker")
def without_database_containers(_original: Function) -> None:
    return None


@wraps(rds, "_create_db_instance_impl")
def create_instance(original: Function, parameters: Any) -> Any:
    response = original(parameters)
    instance = rds._instances[rds._p(parameters, "DBInstanceIdentifier")]
    instance["Endpoint"].update(Address="localhost", Port=options.database_port)
    instance["parameters"] = parameters
    if rds._p(parameters, "ManageMasterUserPassword") == "true":
        login = {"username": instance["MasterUsername"], "password": options.database_password_file.read_text()}
        instance["secret"] = secrets_manager.create_secret_in_process(f"rds!db-{secrets.token_hex(8)}", json.dumps(login))
    return response


@wraps(rds, "_instance_xml")
def describe_instance(original: Function, instance: dict[str, Any]) -> Any:
    """Adds the secret, and the settings that ministack accepts but does not return."""
    if "secret" not in instance:
        return original(instance)
    given = functools.partial(rds._p, instance["parameters"])
    return original(instance).replace(
        "<EnabledCloudwatchLogsExports/>",
        f"""<EnabledCloudwatchLogsExports><member>{given("EnableCloudwatchLogsExports.member.1")}</member></EnabledCloudwatchLogsExports>
        <PerformanceInsightsKMSKeyId>{given("PerformanceInsightsKMSKeyId")}</PerformanceInsightsKMSKeyId>
        <MasterUserSecret><SecretArn>{instance["secret"]}</SecretArn></MasterUserSecret>""",
    )


def describe_orderable_options(parameters: Any) -> Any:
    """ministack lists neither Graviton classes nor gp3."""
    option = f"""<DBInstanceClass>{rds._p(parameters, "DBInstanceClass")}</DBInstanceClass><EngineVersion>17.4</EngineVersion>
        <StorageType>gp3</StorageType><SupportsStorageEncryption>true</SupportsStorageEncryption><MultiAZCapable>true</MultiAZCapable>"""
    offers = f"<OrderableDBInstanceOptions><OrderableDBInstanceOption>{option}</OrderableDBInstanceOption></OrderableDBInstanceOptions>"
    name = "DescribeOrderableDBInstanceOptions"
    return rds._xml(200, f"{name}Response", f"<{name}Result>{offers}</{name}Result>")


rds._ACTION_MAP.update(DescribeOrderableDBInstanceOptions=describe_orderable_options)


# Secrets Manager


@wraps(secrets_manager, "_store_new_secret")
def create_secret(original: Function, name: str, *rest: Any, **named: Any) -> Any:
    """On AWS, a secret that is created without a value has no version."""
    created = original(name, *rest, **named)
    secret = secrets_manager._secrets[name]
    secret["Versions"] = {key: version for key, version in secret["Versions"].items() if version.get("SecretString")}
    return created


# EC2


@wraps(ec2, "_rules_match")
def same_rule(original: Function, *rules: dict[str, Any]) -> Any:
    """AWS ignores the ports of a rule for all protocols. The provider relies on that to revoke the default egress rule."""
    return original(*({**rule, "FromPort": 0, "ToPort": 0} if rule["IpProtocol"] == "-1" else rule for rule in rules))


def describe_network_acls(parameters: Any) -> Any:
    """ministack does not associate subnets with network ACLs. Here, an association has the ID of its subnet."""
    match ec2._parse_filters(parameters).get("association.subnet-id"):
        case [subnet]:
            association = f"<networkAclAssociationId>{subnet}</networkAclAssociationId><subnetId>{subnet}</subnetId>"
            acls = f"<networkAclSet><item><associationSet><item>{association}</item></associationSet></item></networkAclSet>"
            return ec2._xml(200, "DescribeNetworkAclsResponse", acls)
    return ec2._describe_network_acls(parameters)


def associate_network_acl(parameters: Any) -> Any:
    response = ec2._replace_network_acl_association(parameters)
    ec2._network_acls[ec2._p(parameters, "NetworkAclId")]["Associations"][-1]["SubnetId"] = ec2._p(parameters, "AssociationId")
    return response


ec2._ACTION_MAP.update(DescribeNetworkAcls=describe_network_acls, ReplaceNetworkAclAssociation=associate_network_acl)


# Lambda


@wraps(functions, "_provided_worker_env")
def function_environment(original: Function, config: Any, directory: str, port: int) -> dict[str, str]:
    """Packages are unpacked in a temporary directory instead of /var/task."""
    return {name: value.replace("/var/task/", f"{directory}/") for name, value in original(config, directory, port).items()}


def exceeds_payload_limit(payload: Any) -> bool:
    return len(json.dumps(payload, separators=(",", ":"), ensure_ascii=False).encode()) > PAYLOAD_BYTES_MAX


@wraps(functions, "_execute_function_dispatch")
def invoke(original: Function, function: Any, config: dict[str, Any], event: Any, *rest: Any) -> Any:
    """Enforces the size limit of events and responses, and logs the outcome."""
    if exceeds_payload_limit(event):
        # The function does not run. ministack's gateway returns this error as it is.
        return {"error": True, "body": {"statusCode": 413, "body": '{"message":"Request Entity Too Large"}'}}
    result = original(function, config, event, *rest)
    if exceeds_payload_limit(result.get("body")):
        result = {"error": True, "body": {"errorType": "Function.ResponseSizeTooLarge"}}
    outcome = f"failed: {result['body']}" if result.get("error") else "ok"
    print(f"INVOKED {config['FunctionName']} {outcome}", flush=True)
    return result


# ECS


@wraps(ecs, "_build_run_kwargs")
def container_options(original: Function, container: dict[str, Any], definition: dict[str, Any], *rest: Any) -> Any:
    """Gives the task a session of its role, named after its ID, and the host's network, where everything listens."""
    run = original(container, definition, *rest)
    task = run["labels"]["com.amazonaws.ecs.task-arn"].split(":")
    region, account, task_id = task[3], task[4], task[5].rsplit("/", 1)[1]
    role = definition["taskRoleArn"].rsplit("/", 1)[1]
    key_id, key, token = f"ASIA{secrets.token_hex(8).upper()}", secrets.token_hex(20), secrets.token_hex(32)
    arn = f"arn:aws:sts::{account}:assumed-role/{role}/{task_id}"
    sts.register_session(key_id, {"Arn": arn, "UserId": f"{role}:{task_id}", "SecretAccessKey": key, "SessionToken": token})
    path = f"/task-credentials/{secrets.token_hex(16)}"
    task_credentials[path] = {"AccessKeyId": key_id, "SecretAccessKey": key, "Token": token}

    environment = {name: value for name, value in run["environment"].items() if not name.startswith(("AWS_", "ECS_"))}
    environment.update(AWS_REGION=region, AWS_CONTAINER_CREDENTIALS_FULL_URI=f"http://127.0.0.1:{options.plain_port}{path}")
    run.update(environment=environment, network_mode="host", read_only=container["readonlyRootFilesystem"])
    return {name: value for name, value in run.items() if name not in ("network", "extra_hosts")}


@wraps(ecs, "_run_docker_container")
def run_local_image(original: Function, client: Any, container: dict[str, Any], *rest: Any, **named: Any) -> Any:
    """The test passes a local image's ID as the digest, so nothing is pulled. Any other digest is not in the registry."""
    digest = container["image"].split("@")[1]
    if digest not in {image.id for image in client.images.list()}:
        # The task stops with TaskFailedToStart, and CannotPullContainerError precedes this text.
        raise ecs._ImagePullError(f"pull image manifest has been retried 1 time(s): failed to resolve ref {digest}: not found")
    return original(client, {**container, "image": digest}, *rest, **named)


# IAM: ministack authorizes every ECS action on the cluster. AWS uses the task definition or the task, and ecs:cluster.


@wraps(iam_actions, "extract_resource_arn")
def resource_of(original: Function, service: str, method: str, path: str, headers: Any, body: bytes, *rest: Any) -> Any:
    if service == "ecs":
        request = json.loads(body or b"{}")
        if resource := request.get("taskDefinition") or request.get("task") or next(iter(request.get("tasks", [])), None):
            return resource
    return original(service, method, path, headers, body, *rest)


@wraps(iam_actions, "request_tag_context")
def condition_keys(original: Function, service: str, action: str, body: bytes, *rest: Any) -> Any:
    keys = original(service, action, body, *rest)
    return {**keys, "ecs:cluster": json.loads(body or b"{}").get("cluster")} if service == "ecs" else keys


@wraps(iam_actions, "access_denied_response")
def log_denial(original: Function, service: str, action: str, principal: str, *rest: Any, **named: Any) -> Any:
    print(f"DENIED {principal} {action} {named.get('resource_arn')}", flush=True)
    return original(service, action, principal, *rest, **named)


async def respond(receive: Function, send: Function, status: int, body: str) -> None:
    # A client that is still sending would see a closed connection instead of the response.
    while (await receive()).get("more_body"):
        pass
    await send({"type": "http.response.start", "status": status, "headers": []})
    await send({"type": "http.response.body", "body": body.encode()})


async def app(scope: dict[str, Any], receive: Function, send: Function) -> None:
    """Does the routing for which AWS uses host names, and refuses a presigned request with an Authorization header."""
    if scope["type"] == "http":
        if credentials := task_credentials.get(scope["path"]):
            await respond(receive, send, 200, json.dumps(credentials))
            return
        if scope["server"][1] == options.gateway_port:
            (api,) = apigateway._apis.keys()
            headers = [header for header in scope["headers"] if header[0] != b"host"]
            scope["headers"] = [*headers, (b"host", f"{api}.execute-api.localhost".encode())]
        elif scope["path"].startswith("http://"):
            scope.update(path=urlsplit(scope["path"]).path, raw_path=urlsplit(scope["raw_path"]).path)
        elif b"X-Amz-Signature=" in scope["query_string"] and b"authorization" in dict(scope["headers"]):
            error = "<Error><Code>InvalidArgument</Code><Message>Only one auth mechanism allowed</Message></Error>"
            await respond(receive, send, 400, error)
            return
    await ministack.app(scope, receive, send)


async def serve() -> None:
    config = import_module("hypercorn.config").Config()
    config.bind = [f"127.0.0.1:{port}" for port in (options.aws_port, options.gateway_port)] + [S3_ADDRESS]
    config.insecure_bind = [f"127.0.0.1:{options.plain_port}"]
    config.certfile, config.keyfile = options.cert, options.key
    config.alpn_protocols = ["http/1.1"]
    config.keep_alive_timeout = 300
    stop = asyncio.Event()
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, stop.set)
    await import_module("hypercorn.asyncio").serve(app, config, shutdown_trigger=stop.wait)


asyncio.run(serve())
