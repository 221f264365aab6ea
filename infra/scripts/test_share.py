"""Prints the tests of one share, and those of the suites that a change touches.

A feature has one name in its source folders, files and test modules, so a change touches the suites that its paths name.
"""

import argparse
import re
import sys
from collections import defaultdict
from pathlib import Path

# Keeps CI within its time limit when a change touches everything: the largest fraction of the tests that is added.
ADDED_MAX = 0.1
# Folders whose tests have another name.
MODULES = {"executor_task": "executor", "local_emulator": "emulator", "provisioning": "instances", "state_backend": "clients"}
SOURCES = (".rs", ".sql", ".rego", ".ts", ".tsx", ".css")


def words(path: str) -> set[str]:
    parts = (part.partition(".")[0].replace("-", "_") for part in re.split("/|::", path))
    return {MODULES.get(part, part).removesuffix("s") for part in parts} - {"e2e"}


def closeness(suite: str, changes: list[tuple[set[str], int]]) -> tuple[float, int]:
    """The largest fraction of the suite's name that one changed path contains, and the lines changed there."""
    name = words(suite)
    return max(((len(name & path) / len(name), lines) for path, lines in changes), default=(0, 0))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("share", help="for example 2/3")
    parser.add_argument("tests", type=Path, help="one per line: the name of a Rust test, or the path of a browser test file")
    parser.add_argument("changes", type=Path, help="the output of `git diff --numstat --no-renames`")
    arguments = parser.parse_args()
    share, shares = map(int, arguments.share.split("/"))
    tests = sorted(arguments.tests.read_text().split())
    rows = (line.split("\t") for line in arguments.changes.read_text().splitlines())
    changes = [(words(path), sum(int(n) for n in counts if n != "-")) for *counts, path in rows if path.endswith(SOURCES)]

    selected = tests[share - 1 :: shares]
    suites: dict[str, list[str]] = defaultdict(list)
    for test in sorted(set(tests) - set(selected)):
        suites[test.rpartition("::")[0] or test].append(test)
    touched = {suite: score for suite in suites if (score := closeness(suite, changes))[0] > 0}
    limit = len(selected) + len(tests) * ADDED_MAX
    left_out = []
    for suite in sorted(touched, key=touched.__getitem__, reverse=True):
        if len(selected) + len(suites[suite]) <= limit:
            selected += suites[suite]
        else:
            left_out.append(suite)
    print("\n".join(sorted(selected)))
    print(f"Selected {len(selected)} of {len(tests)}: share {arguments.share} and {len(touched) - len(left_out)} touched suites.", file=sys.stderr)
    if left_out:
        print(f"Also touched, but only E2E=all runs them whole: {' '.join(left_out)}", file=sys.stderr)


if __name__ == "__main__":
    main()
