"""A machine and an AWS account for the tests, with the responses of the AWS API references and Terraform's JSON formats."""

import json
import re
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from .host import COMMAND_SECONDS_MAX, Host, Output
from .permissions import CREATION

ACCOUNT = "111122223333"
SESSION = f"arn:aws:sts::{ACCOUNT}:assumed-role/deployer/session"
ROLE = f"arn:aws:iam::{ACCOUNT}:role/teams/deployer"
REGION = "eu-west-1"


def refusal(code: str) -> Output:
    return Output(False, stderr=f"\nAn error occurred ({code}) when calling the operation: refused\n")


@dataclass
class Fake(Host):
    """By default, a complete machine and a paid account with room for a first production deployment."""

    missing: set[str] = field(default_factory=set)
    system: str = "Linux x86_64"
    outputs: dict[str, Output] = field(default_factory=dict)
    caller: str = SESSION
    provider_caller: str = ""
    unset_variables: tuple[str, ...] = ()
    plan_errors: tuple[str, ...] = ()
    is_trial: bool = False
    is_shared: bool = False
    is_deployed: bool = False
    reserved: tuple[int, int] = (161, 161)
    concurrency: tuple[int, int] = (1000, 1000)
    quotas: dict[str, float] = field(default_factory=lambda: {"L-3032A538": 4000.0, "L-F678F1CE": 5.0})
    largest_vcpus: int = 1
    warm_executors: int = 0
    in_use: int = 1
    account_plan: str = "PAID"
    classes: tuple[str, ...] = ("db.t4g.small", "db.t4g.micro")
    decisions: dict[str, dict[str, Any]] = field(default_factory=dict)
    cache = Path("/nonexistent")

    def platform(self) -> str:
        return self.system

    def has(self, program: str) -> bool:
        return program not in self.missing

    def run(self, *command: str, seconds: int = COMMAND_SECONDS_MAX) -> Output:
        assert self.has(command[0]), command
        words = [word for word in command if not word.startswith("-chdir")]
        for start, output in self.outputs.items():
            if " ".join(words).startswith(start):
                return output
        if words[0] == "aws":
            response = self.respond(words)
            return response if isinstance(response, Output) else Output(True, json.dumps(response))
        if words[:2] == ["terraform", "plan"]:
            return self.plan(words)
        # Any other command, such as one that creates something, fails the test.
        stdout = {
            "terraform version": '{"terraform_version": "1.11.4"}',
            "terraform init": "",
            "terraform show": json.dumps(self.document()),
            "docker version": "linux/amd64 28.0.1\n",
            "docker buildx": "",
            "node --version": "v26.0.0\n",
            "/usr/bin/python3 -c": "",
        }.get(" ".join(words[:2]))
        assert stdout is not None, command
        return Output(True, stdout)

    def plan(self, words: list[str]) -> Output:
        errors = [
            {"summary": "No value for required variable", "detail": f'The root module input variable "{name}" is not set.'}
            for name in self.unset_variables
            if not any(word.startswith(f"-var={name}=") for word in words)
        ] or [{"summary": summary, "detail": ""} for summary in self.plan_errors]
        return Output(not errors, "\n".join(json.dumps({"@level": "error", "diagnostic": error}) for error in errors))

    def document(self) -> Any:
        is_shared = self.is_shared or self.is_trial
        before, after = ({"reserved_concurrent_executions": -1 if is_shared else count} for count in self.reserved)
        resources: dict[str, Any] = {kind: {"id": "1"} for kind in [*CREATION, "aws_eip"]}
        resources["aws_lambda_function"] = after
        resources["aws_db_instance"] = {
            "instance_class": "db.t4g.micro" if self.is_trial else "db.t4g.small",
            "backup_retention_period": 1 if self.is_trial else 14,
            "engine_version": "17",
            "multi_az": False,
        }
        changes = {kind: {"actions": ["create"], "before": None, "after": values} for kind, values in resources.items()}
        if self.is_deployed:
            changes = {kind: {"actions": ["no-op"], "before": values, "after": values} for kind, values in resources.items()}
            changes["aws_lambda_function"] = {"actions": ["update"], "before": before, "after": after}
        requirements = {
            "name": "plumbline",
            "trial": self.is_trial,
            "shared_concurrency": is_shared,
            "concurrency_max": 135,
            "executor_vcpus": 1,
            "executor_vcpus_max": self.largest_vcpus,
            "warm_executors": self.warm_executors,
            "executors_max": 2 if self.is_trial else 200,
        }
        data = [
            {"mode": "data", "type": "aws_region", "values": {"region": REGION}},
            {"mode": "data", "type": "aws_caller_identity", "values": {"arn": self.provider_caller or self.caller}},
        ]
        return {
            "resource_changes": [{"mode": "managed", "type": kind, "change": change} for kind, change in changes.items()],
            "output_changes": {"installation": {"after": {"requirements": requirements}}},
            "prior_state": {"values": {"root_module": {"child_modules": [{"address": "module.plumbline", "resources": data}]}}},
        }

    def respond(self, words: list[str]) -> Any:
        def option(name: str) -> str:
            return words[words.index(name) + 1]

        service, operation = words[1:3]
        if service not in ("sts", "iam"):
            assert option("--region") == ("us-east-1" if service == "freetier" else REGION), words
        if operation == "simulate-principal-policy":
            if option("--policy-source-arn") != ROLE:
                return refusal("NoSuchEntity")
            actions = [word for word in words if re.fullmatch(r"[a-z0-9]+:\w+", word)]
            return {"EvaluationResults": [{"EvalActionName": name, "EvalDecision": "allowed", **self.decisions.get(name, {})} for name in actions]}
        if operation == "get-service-quota":
            value = self.quotas.get(option("--quota-code"))
            return refusal("NoSuchResourceException") if value is None else {"Quota": {"Value": value}}
        if operation == "describe-orderable-db-instance-options":
            offer = {"EngineVersion": "17.4", "StorageType": "gp3", "SupportsStorageEncryption": True, "MultiAZCapable": True}
            return {"OrderableDBInstanceOptions": [offer] if option("--db-instance-class") in self.classes else []}
        return {
            "get-caller-identity": {"Account": ACCOUNT, "Arn": self.caller},
            "get-role": {"Role": {"Arn": ROLE}},
            "get-account-settings": {
                "AccountLimit": {"ConcurrentExecutions": self.concurrency[0], "UnreservedConcurrentExecutions": self.concurrency[1]}
            },
            "get-aws-default-service-quota": {"Quota": {"Value": 5.0}},
            "describe-vpcs": {"Vpcs": [{"OwnerId": ACCOUNT}] * self.in_use + [{"OwnerId": "444455556666"}]},
            "describe-addresses": {"Addresses": [{"PublicIpv4Pool": "amazon"}] * self.in_use},
            "get-account-plan-state": {"accountPlanType": self.account_plan, "accountPlanStatus": "ACTIVE"},
        }[operation]
