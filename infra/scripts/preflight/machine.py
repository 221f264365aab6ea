"""Checks of the machine that builds and deploys."""

import json
import os
import re
from pathlib import Path

from .host import Host
from .report import Finding, NoEvidence, ok, problem

# Each program, the steps that run it, and its remedy.
PROGRAMS = {
    "terraform": ({"push", "apply"}, "Install Terraform 1.10 or newer."),
    "aws": ({"push", "apply"}, "Install the AWS CLI."),
    "docker": ({"build", "push"}, "Install Docker Engine with its buildx plugin."),
    "cargo": ({"build"}, "Install Rust with rustup."),
    "cc": ({"build"}, "Install a C compiler, such as the package build-essential."),
    "git": ({"build"}, "Install Git."),
    "curl": ({"build"}, "Install curl."),
}


def programs(host: Host, steps: set[str]) -> list[Finding]:
    needed = {name: remedy for name, (users, remedy) in PROGRAMS.items() if users & steps}
    findings = [problem(f"{name} is not on PATH", remedy) for name, remedy in needed.items() if not host.has(name)]
    if "terraform" in needed and host.has("terraform"):
        text = host.run("terraform", "version", "-json").stdout
        match = re.search(r"(\d+)\.(\d+)\.\d+", text)
        if not match or (int(match[1]), int(match[2])) < (1, 10):
            findings.append(problem(f"terraform has version {match[0] if match else json.dumps(text)}", needed["terraform"]))
    if "build" in steps:
        if not (has_node(host) or host.has("micromamba") or is_installed(host, "node")):
            remedy = "Install Node.js 26 or newer with npm, or micromamba, with which the build installs it."
            findings.append(problem("the web console needs Node.js", remedy))
        if not (is_installed(host, "cargo-lambda") or has_venv(host)):
            findings.append(problem("Python cannot create the environment for cargo-lambda", "Install python3-venv."))
    return findings or [ok(", ".join(needed))]


def is_installed(host: Host, tool: str) -> bool:
    return any((host.cache / tool).glob("*/installed"))


def has_node(host: Host) -> bool:
    """The versions of use_node in lib.sh."""
    if not (host.has("node") and host.has("npm")):
        return False
    version = tuple(int(part) for part in re.findall(r"\d+", host.run("node", "--version").stdout))
    return version >= (26,)


def has_venv(host: Host) -> bool:
    return any(host.has(name) and host.run(name, "-c", "import ensurepip, venv").succeeded for name in ("/usr/bin/python3", "python3"))


def architecture(host: Host) -> list[Finding]:
    if host.platform() == "Linux x86_64":
        return [ok(host.platform())]
    return [problem(f"this machine is {host.platform()}", "Deploy from x86-64 Linux: the build does not cross-compile its images.")]


def ca_bundle() -> list[Finding]:
    path = Path(os.environ["RDS_CA_BUNDLE"])
    if path.is_file() and os.access(path, os.R_OK) and b"-----BEGIN CERTIFICATE-----" in path.read_bytes():
        return [ok(str(path))]
    return [problem(f"{path} is not a PEM file with certificates", "Set it to the RDS CA bundle, or unset it to download the bundle.")]


def docker(host: Host, steps: set[str]) -> list[Finding]:
    if not host.has("docker"):
        raise NoEvidence("needs docker")
    output = host.run("docker", "version", "--format", "{{.Server.Os}}/{{.Server.Arch}} {{.Server.Version}}")
    if not output.succeeded:
        return [problem(output.reason, "Start the Docker engine, and give your user access to it.")]
    engine, version = output.stdout.split()
    findings = []
    if "build" in steps and engine != "linux/amd64":
        findings.append(problem(f"the engine builds for {engine}", "Use a linux/amd64 engine: the functions and executors are x86-64."))
    # Older versions have BuildKit built in.
    if "build" in steps and int(version.split(".")[0]) >= 23 and not host.run("docker", "buildx", "version").succeeded:
        findings.append(problem("BuildKit is unavailable", "Install the Docker buildx plugin."))
    return findings or [ok(f"{version} on {engine}")]
