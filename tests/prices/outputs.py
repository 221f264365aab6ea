#!/usr/bin/env python3
"""Gives the Infracost reader each project of the JSON outputs below a directory. Usage: outputs.py PROGRAM DIRECTORY"""

import collections
import json
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any


def plan_of(project: dict[str, Any]) -> dict[str, Any]:
    """A plan with the resources that the project has before and after."""
    before, after = ({one["name"] for one in (project.get(side) or {}).get("resources") or []} for side in ("pastBreakdown", "breakdown"))
    actions = {(True, True): "update", (True, False): "delete", (False, True): "create"}
    changes = [{"address": name, "change": {"actions": [actions[name in before, name in after]]}} for name in before | after]
    return {"format_version": "1.2", "resource_changes": changes}


def compare(program: str, output: dict[str, Any], project: dict[str, Any], scratch: Path) -> str:
    (scratch / "plan").write_text(json.dumps(plan_of(project)))
    (scratch / "output").write_text(json.dumps(output | {"projects": [project]}))
    ran = subprocess.run([program, scratch / "plan", scratch / "output"], capture_output=True, text=True, check=False)
    if ran.returncode != 0:
        return "refused, and Infracost reports an error" if project.get("metadata", {}).get("errors") else f"REFUSED: {ran.stderr.strip()}"
    report = json.loads(ran.stdout)
    totals = [float((project.get(side) or {}).get("totalMonthlyCost") or 0) for side in ("pastBreakdown", "breakdown")]
    if all(abs(float(report[side]) - total) < 0.01 for side, total in zip(("before", "after"), totals, strict=True)):
        return "same totals"
    return "has resources without a price" if report["unpriced"] else f"DIFFERENT: {report['before']}, {report['after']} instead of {totals}"


def main(program: str, directory: Path, scratch: Path) -> int:
    counts: collections.Counter[str] = collections.Counter()
    for path in sorted([*directory.rglob("*.json"), *directory.rglob("*.golden")]):
        try:
            output, _ = json.JSONDecoder().raw_decode(path.read_text().lstrip())
        except (ValueError, OSError):
            continue
        for project in (output.get("projects") or []) if isinstance(output, dict) and "currency" in output else []:
            result = compare(program, output, project, scratch)
            counts[result.split(":")[0]] += 1
            if ":" in result:
                print(f"{path.relative_to(directory)}: {result}")
    print(dict(counts))
    return int(counts["REFUSED"] + counts["DIFFERENT"] > 0)


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as temporary:
        sys.exit(main(sys.argv[1], Path(sys.argv[2]), Path(temporary)))
