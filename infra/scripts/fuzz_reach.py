"""Fails unless the fuzzer's requests reached nearly every operation.

The argument is a file with one `METHOD PATH STATUS` line per response. An operation counts as reached if it gave any
response other than a refusal of the caller.
"""

import sys
from pathlib import Path

REFUSALS = {"401", "403", "429"}
# Sign-in operations reject every generated credential.
UNREACHED_PERCENT_MAX = 5


def main() -> int:
    file = Path(sys.argv[1])
    responses = [line.rpartition(" ") for line in file.read_text().splitlines()] if file.exists() else []
    operations = {operation for operation, _, _ in responses}
    reached = {operation for operation, _, status in responses if status not in REFUSALS}
    succeeded = {operation for operation, _, status in responses if status < "400"}
    unreached = sorted(operations - reached)
    for operation in unreached:
        print(f"not reached: {operation}")
    print(f"{len(reached)} of {len(operations)} operations were reached; {len(succeeded)} succeeded at least once")
    if not succeeded or len(unreached) * 100 > len(operations) * UNREACHED_PERCENT_MAX:
        print("error: too few operations were reached for the result to count", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
