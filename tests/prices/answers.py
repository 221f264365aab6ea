#!/usr/bin/env python3
"""Checks that the rules choose the SKUs that AWS's pricing pages name. Usage: answers.py PROGRAM DIRECTORY"""

import collections
import csv
import gzip
import json
import re
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

# A resource type, its attributes, and a text in the key of the part that the answer is about.
Case = tuple[str, dict[str, Any], str]

ENGINES = {"rds-mysql": "mysql", "rds-postgresql": "postgres", "rds-mariadb": "mariadb"}
STORAGE = {
    "General Purpose": "gp2",
    "General Purpose-GP3": "gp3",
    "Magnetic": "standard",
    "Provisioned IOPS": "io1",
    "Provisioned IOPS-IO2": "io2",
}
VOLUMES = {"Cold HDD": "sc1", "General Purpose": "gp2", "Magnetic": "standard", "Provisioned IOPS": "io1", "Throughput Optimized HDD": "st1"}
OTHERS: dict[str, Case] = {
    "Hourly charge for NAT Gateways": ("nat_gateway", {}, "NAT"),
    "Alarm Standard": ("cloudwatch_metric_alarm", {"period": 60}, "alarm"),
    "Alarm High Resolution": ("cloudwatch_metric_alarm", {"period": 10}, "alarm"),
    "Alarm Composite": ("cloudwatch_composite_alarm", {}, "alarm"),
    "Provisioned Throughput gp3 per GiBps mo": ("ebs_volume", {"type": "gp3", "throughput": 500}, "throughput"),
}


def database(engine: str, label: str, instance_class: str) -> Case | None:
    is_cluster = "readable standbys" in label
    values: dict[str, Any] = {"engine": engine, "multi_az": bool(re.search("Multi.AZ", label)), "allocated_storage": 500}
    values["db_cluster_instance_class" if is_cluster else "instance_class"] = instance_class or "db.m5.large"
    kind = "rds_cluster" if is_cluster else "db_instance"
    if instance_class:
        return kind, values, "database|"
    if found := re.fullmatch(r"Database Storage (?:Single|Multi) AZ (?:readable standbys )?(.*)", label):
        return kind, values | {"storage_type": STORAGE[found[1]]}, "database storage"
    if found := re.match(r"Provisioned (GP3 |IO2 )?IOPS", label):
        return kind, values | {"storage_type": (found[1] or "io1").strip().lower(), "iops": 20000}, "database IOPS"
    if label.startswith("Provisioned Throughput"):
        return kind, values | {"storage_type": "gp3", "storage_throughput": 1000}, "database throughput"
    if found := re.match(r"Performance Insights Provisioned(AMR|FMR)", label):
        return kind, values | {"performance_insights_enabled": True, "performance_insights_retention_period": 731}, found[1]
    return None


def volume(label: str) -> Case | None:
    if found := re.fullmatch(r"Storage (.*?)(?: (gp2|gp3|io1|io2|sc1|st1|standard))? GB (?:Mo|month)", label):
        return ("ebs_volume", {"type": found[2] or VOLUMES[found[1]]}, "volume|") if found[1] in VOLUMES else None
    if found := re.fullmatch(r"Provisioned EBS IOPS (?:Tier (\d) )?(gp3 |io1 |io2 )?Volumes per IOPS Mo", label):
        return "ebs_volume", {"type": (found[2] or "io1").strip(), "iops": 100000}, f"tier{found[1]}" if found[1] else "volume IOPS"
    return None


def case_of(answer: dict[str, str]) -> Case | None:
    """None if no rule charges for it."""
    page, label, size = answer["page"], answer["label"], answer["instance_type"]
    if label in OTHERS:
        return OTHERS[label]
    if page == "ec2":
        return "instance", {"instance_type": size}, "instance|"
    if page == "ebs":
        return volume(label)
    if page == "elasticache" and size:
        engine = next(name for name in ("Memcached", "Redis", "Valkey") if name in label)
        return "elasticache_cluster", {"engine": engine.lower(), "node_type": size}, "cache node"
    if page == "aurora":
        engine = "aurora-mysql" if "MySQL" in label else "aurora-postgresql"
        return "rds_cluster_instance", {"engine": engine, "instance_class": size}, "database|"
    return database(ENGINES[page], label, size) if page in ENGINES else None


def main(program: str, directory: Path, scratch: Path) -> int:
    files, skus = [], set()
    for path in directory.glob("products-*.csv.gz"):
        offer = path.name.removeprefix("products-").removesuffix(".csv.gz")
        text = gzip.decompress(path.read_bytes()).decode()
        (scratch / offer).write_text(text)
        files.append(f"{offer}={scratch / offer}")
        skus |= {row[0] for row in csv.reader(text.splitlines())}
    with gzip.open(directory / "answers.csv.gz", "rt") as file:
        answers = [answer for answer in csv.DictReader(file) if answer["location"] == "EU (Ireland)"]
    cases = [(answer, case) for answer in answers if (case := case_of(answer))]
    changes = [
        {"address": f"aws_{kind}.r{at}", "type": f"aws_{kind}", "change": {"actions": ["create"], "after": values | {"region": "eu-west-1"}}}
        for at, (_, (kind, values, _)) in enumerate(cases)
    ]
    (scratch / "plan").write_text(json.dumps({"format_version": "1.2", "resource_changes": changes}))
    bills = json.loads(subprocess.check_output([program, scratch / "plan", "2023-02-23", *files]))
    counts: collections.Counter[tuple[str, str]] = collections.Counter()
    for change, (answer, (_, _, text)) in zip(changes, cases, strict=True):
        chosen = next((part["sku"] for part in bills[change["address"]]["parts"] if text in part["key"]), "no such part")
        expected = answer["sku"] if answer["sku"] in skus else None
        result = "WRONG" if chosen != expected else "chose the SKU" if expected else "chose nothing, and the lists lack the SKU"
        counts[result, answer["page"]] += 1
        counts[result, "all"] += 1
        if chosen != expected:
            print(f"{answer['label']}: chose {chosen}, expected {answer['sku']}")
    for (result, page), count in sorted(counts.items()):
        print(f"{count:5} {result}: {page}")
    print(f"{len(answers) - len(cases):5} answers are about usage, or services whose product lists are absent")
    return int(counts["WRONG", "all"] > 0)


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as temporary:
        sys.exit(main(sys.argv[1], Path(sys.argv[2]), Path(temporary)))
