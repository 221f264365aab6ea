"""Finds the test programs that contain given tests. It reads the sources, because Cargo can list only what it has compiled."""

import argparse
import json
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

# These rely on rustfmt: an inline module ends at the first closing brace with the indentation of its `mod`.
INLINE_MODULE = re.compile(r"^( *)(?:pub\S* )?mod (\w+) \{\n(.*?)^\1\}$", re.MULTILINE | re.DOTALL)
FILE_MODULE = re.compile(r'^ *(?:#\[path = "(.*)"\]\n *)?(?:pub\S* )?mod (\w+);$', re.MULTILINE)
TEST = re.compile(r"#\[(?:tokio::)?test\b.*?\bfn (\w+)", re.DOTALL)


def read_module(text: str, directory: Path, prefix: str, files: set[Path]) -> Iterator[str]:
    """The names of the tests in a module and its descendants. The files that it reads are added to `files`."""
    if "mod " in text:
        for _, name, body in INLINE_MODULE.findall(text):
            yield from read_module(body, directory / name, f"{prefix}{name}::", files)
        text = INLINE_MODULE.sub("", text)
        for path, name in FILE_MODULE.findall(text):
            for file in filter(Path.exists, [directory / (path or f"{name}.rs"), directory / name / "mod.rs"]):
                files.add(file)
                yield from read_module(file.read_text("utf-8"), directory / name, f"{prefix}{name}::", files)
    yield from (prefix + name for name in TEST.findall(text))


def read_programs(kinds: list[str], files: set[Path]) -> dict[str, list[str]]:
    """The tests of each program, by the Cargo option that selects the program."""
    metadata = subprocess.check_output(["cargo", "metadata", "--no-deps", "--format-version=1"])
    programs: dict[str, list[str]] = {}
    for package in json.loads(metadata)["packages"]:
        for target in package["targets"]:
            if target["test"] and target["kind"][0] in kinds:
                option = f"--test={target['name']}" if target["kind"] == ["test"] else f"--package={package['name']}"
                root = Path(target["src_path"]).resolve()
                files.add(root)
                programs.setdefault(option, []).extend(read_module(root.read_text("utf-8"), root.parent, "", files))
    return programs


def select(kind: str, texts: list[str]) -> None:
    programs = read_programs([kind], set())
    selected: set[str] = set()
    for text in texts:
        found = {option for option, names in programs.items() if any(text in name for name in names)}
        if not found:
            sys.exit(f"error: no test name contains '{text}'; TEST selects integration tests, and UNIT unit tests")
        selected |= found
    print("\n".join(sorted(selected)))


def verify(compiled: list[str]) -> None:
    files: set[Path] = set()
    known = {name for names in read_programs(["lib", "test"], files).values() for name in names}
    errors = [f"error: TEST and UNIT cannot find {name} in the sources" for name in compiled if name not in known]
    errors += [f"error: no test program includes {file}" for file in Path("tests/it").rglob("*.rs") if file.resolve() not in files]
    if errors:
        sys.exit("\n".join(errors))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("action", choices=["integration", "unit", "verify"], help="verify reads the names of the compiled tests from stdin")
    parser.add_argument("texts", nargs="*", help="each must be part of a test's name")
    arguments = parser.parse_args()
    if arguments.action == "verify":
        verify(sys.stdin.read().split())
    else:
        select("lib" if arguments.action == "unit" else "test", arguments.texts)


if __name__ == "__main__":
    main()
