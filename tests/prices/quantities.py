#!/usr/bin/env python3
"""Compares the rules' fixed quantities with Infracost's golden files. Usage: quantities.py PROGRAM PLANS TESTDATA

PLANS has a file NAME.json with the plan of each directory NAME_test of TESTDATA.
"""

import json
import re
import subprocess
import sys
from pathlib import Path
from typing import Any

# The golden files price extended support as of this date.
DATE = "2025-06-01"
HOURS = 730
# Infracost has one line for all months of Performance Insights. AWS prices the first month apart.
FURTHER_MONTHS = "PI_LTR_AMR"
LINE = re.compile(r"─ (?P<name>.+?)\s{2,}(?P<quantity>[\d,.]+)  \S.*?(?P<cost>\$[\d,.]+)(?P<usage>\s+\*)?\s*$")


def golden_quantities(path: Path) -> dict[str, list[float]]:
    found: dict[str, list[float]] = {}
    current: list[float] = []
    for line in path.read_text().splitlines():
        if re.match(r" aws_", line):
            current = found.setdefault(line.strip(), [])
        elif line.startswith(" module."):
            current = []
        elif match := LINE.search(line):
            is_free = match["name"] == "EBS-optimized usage" and match["cost"] == "$0.00"
            is_usage = (match["usage"] and "autoscaling" not in match["name"]) or match["name"] == "CPU credits"
            if not (is_usage or is_free):
                # Infracost has one line for a cluster and its extended support.
                current += [float(match["quantity"].replace(",", ""))] * (2 if "(extended support)" in match["name"] else 1)
    return found


def own_quantity(part: dict[str, Any]) -> float:
    """In Infracost's unit."""
    name = part["key"].split("|")[0]
    return round(float(part["quantity"]) * {"Fargate": 1 / HOURS, "table capacity": 1 / HOURS, "volume throughput": 1024}.get(name, 1), 3)


def overridden(path: Path) -> set[str]:
    """The resources whose hours or number of instances come from Infracost's usage file."""
    blocks = re.findall(r"^  (aws_\S+):\n((?:    .*\n)*)", path.read_text() if path.exists() else "", re.MULTILINE)
    return {address for address, body in blocks if re.search(r"^    (monthly_hrs|instances):", body, re.MULTILINE)}


def main(program: str, plans: Path, testdata: Path) -> None:
    equal = different = skipped = absent = 0
    for plan in sorted(plans.glob("*.json")):
        stem = testdata / f"{plan.stem}_test" / f"{plan.stem}_test"
        golden, other_hours = golden_quantities(stem.with_suffix(".golden")), overridden(stem.with_suffix(".usage.yml"))
        bills = json.loads(subprocess.check_output([program, plan, DATE]))
        for address in sorted(golden.keys() | {address for address, bill in bills.items() if bill["parts"]}):
            bill = bills.get(address, {"parts": [], "fault": None})
            own = sorted(own_quantity(part) for part in bill["parts"] if FURTHER_MONTHS not in part["key"])
            if address in other_hours or (bill["fault"] or "").startswith("AWS prices do not cover aws_"):
                skipped += 1
            elif address not in golden:
                absent += 1
                print(f"{address}: {own}; not in the golden file")
            elif own == sorted(golden[address]) and not bill["fault"]:
                equal += 1
            else:
                different += 1
                print(f"{address}: {bill['fault'] or own}; Infracost has {sorted(golden[address])}")
    print(f"{equal} of {equal + different} resources are equal; {skipped} have another type, or hours from a usage file")
    print(f"{absent} further resources have quantities here, and are not in the golden files")


if __name__ == "__main__":
    main(sys.argv[1], Path(sys.argv[2]), Path(sys.argv[3]))
