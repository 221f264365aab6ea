#!/usr/bin/env python3
"""Prints Rust code that type-checks only against the public API described by a directory of rustdoc JSON files.

Usage: from_rustdoc.py JSON_DIRECTORY [EARLIER_FILE...]. README.md has the command that writes the JSON files.
`#[doc(hidden)]` items, and the checks that the files of earlier releases make, are left out.
"""

import json
import re
import sys
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, replace
from functools import cache
from pathlib import Path
from typing import Any

Json = Any
# An item's namespace ("type" or "value") and the path of its definition, which may lead through private modules.
Key = tuple[str, str]

FORMAT_VERSION = 57
# Rustdoc names a third-party item by its definition. The public path is assumed to be `crate::Name`, or
# `std::module::Name`, unless the definition starts with one of these prefixes.
PUBLIC_MODULES = {
    "aws_credential_types::provider": "aws_credential_types::provider",
    "aws_types::sdk_config": "aws_config",
    "axum_core::body": "axum::body",
    "axum_core::extract": "axum::extract",
    "axum_core::response": "axum::response",
    "clap_builder": "clap",
    "deadpool::managed": "deadpool::managed",
    "jsonwebtoken::errors": "jsonwebtoken::errors",
    "nix::sys::signal": "nix::sys::signal",
    "postgres_types": "tokio_postgres::types",
    "serde_core::de": "serde::de",
    "serde_core::ser": "serde::ser",
    "tokio::net": "tokio::net",
    "tokio::process": "tokio::process",
    "tokio::time": "tokio::time",
    "tokio_postgres::tls": "tokio_postgres::tls",
    "tokio_util::sync": "tokio_util::sync",
    "tokio_util::task": "tokio_util::task",
    "tower::util": "tower::util",
    "utoipa::openapi": "utoipa::openapi",
    "utoipa_axum::router": "utoipa_axum::router",
}
# Unstable traits, implementation details of derive macros, and auto traits that are not part of the promise.
IGNORED_TRAITS = {
    *("Drop", "Freeze", "StructuralPartialEq", "TrivialClone", "UnsafeUnpin"),
    *("ComposeSchema", "RefUnwindSafe", "UnwindSafe"),
}

CRATES: dict[str, Json] = {}
DEFINITIONS: dict[Key, tuple[str, Json]] = {}
# The path through which the generated code names an item.
PUBLIC: dict[Key, str] = {}
# Items that are reachable only through `#[doc(hidden)]` paths.
INTERNAL: set[Key] = set()
UNCHECKED: set[str] = set()


class Inexpressible(Exception):
    """Code outside the crate cannot write this part of the API."""


class Internal(Inexpressible):
    """This part of the API is not part of the release."""


class Earlier:
    """The generated file of an earlier release."""

    def __init__(self, file: str) -> None:
        self.text = Path(file).read_text()
        self.names: dict[str, str] = {}
        for module, imports in re.findall(r"(?m)^use (\S+)::\{(.*)\};", self.text):
            self.names |= {f"{module}::{each[0]}": each[-1] for each in map(str.split, imports.split(", "))}
        self.blocks: dict[str, str] = dict(re.findall(r"(?ms)^const _: \(\) = \{ use (\S+) as m;(.*?)^\};", self.text))
        # The paths through which it checks items, and their other paths.
        self.paths = set(self.names)
        for module, block in self.blocks.items():
            self.paths |= {f"{module}::{name}" for name in re.findall(r"\bm::(\w+)", block)}
        self.aliases: set[str] = set()
        for module, names in re.findall(r"(?m)^same_items!\(\w+, (\S+), \S+: (.*)\);", self.text):
            self.aliases |= {f"{module}::{name.split()[0]}" for name in names.split(", ")}
        self.bounds: defaultdict[str, str] = defaultdict(str)
        for own, bounds in re.findall(r"fn _impl\d+.*?\(v: (.*?)\) -> impl (.*?)(?: where .*)? \{ v \}", self.text):
            self.bounds[own] += f" + {bounds} + "

    def spell(self, code: str) -> str:
        return re.sub("`(.*?)`", lambda found: self.names.get(found[1], found[0]), code)

    def has_check(self, module: str, line: str) -> bool:
        return f"    {self.spell(line)}\n" in self.blocks.get(module, "")

    def has_implementation(self, own: str, bound: str) -> bool:
        return f" + {self.spell(bound)} + " in self.bounds[self.spell(own)]


def tagged(value: Json) -> tuple[str, Json]:
    """The variant and payload of a serialized Rust enum."""
    return (value, None) if isinstance(value, str) else next(iter(value.items()))


def angled(parts: Iterable[str]) -> str:
    return f"<{text}>" if (text := ", ".join(parts)) else ""


def key_of(crate: str, number: int) -> Key:
    summary = CRATES[crate]["paths"][str(number)]
    return "value" if summary["kind"] in ("function", "constant", "static") else "type", "::".join(summary["path"])


def items(crate: str, numbers: Iterable[int | None]) -> list[Json]:
    return [CRATES[crate]["index"][str(number)] for number in numbers if number is not None]


def is_hidden(item: Json) -> bool:
    return {"other": "#[doc(hidden)]"} in item["attrs"]


def documented(crate: str, numbers: Iterable[int | None]) -> list[Json]:
    return [item for item in items(crate, numbers) if not is_hidden(item)]


@cache
def exports(crate: str, module: int) -> dict[tuple[str, str], tuple[Key, bool]]:
    """The public items of a module by namespace and name, and whether the module hides them."""
    named: dict[tuple[str, str], tuple[Key, bool]] = {}
    globbed: dict[tuple[str, str], tuple[Key, bool]] = {}
    for item in items(crate, items(crate, [module])[0]["inner"]["module"]["items"]):
        kind, inner = tagged(item["inner"])
        if item["visibility"] != "public":
            continue
        if kind != "use" or not inner["is_glob"]:
            key = key_of(crate, inner["id"] if kind == "use" else item["id"])
            named[key[0], item["name"] or inner["name"]] = key, is_hidden(item)
            continue
        is_local = str(inner["id"]) in CRATES[crate]["index"]
        owner, source = (crate, inner) if is_local else DEFINITIONS[key_of(crate, inner["id"])]
        for name, (key, hidden) in exports(owner, source["id"]).items():
            globbed[name] = key, hidden or is_hidden(item)
    return globbed | named


def walk(crate: str, module: int, path: str, in_hidden: bool = False) -> Iterator[tuple[bool, str, Key]]:
    """Every public path below a module, and whether it leads through a `#[doc(hidden)]` item or import."""
    in_hidden |= is_hidden(items(crate, [module])[0])
    for (_, name), (key, hidden) in exports(crate, module).items():
        hidden |= in_hidden or (key in DEFINITIONS and is_hidden(DEFINITIONS[key][1]))
        if key in DEFINITIONS and "module" in DEFINITIONS[key][1]["inner"]:
            yield from walk(DEFINITIONS[key][0], DEFINITIONS[key][1]["id"], f"{path}::{name}", hidden)
        else:
            yield hidden, f"{path}::{name}", key


def public_path(key: Key) -> str:
    crate, *modules, name = key[1].split("::")
    if key in PUBLIC:
        return PUBLIC[key]
    if key in INTERNAL:
        raise Internal(f"{key[1]} is internal")
    if crate in CRATES:
        raise Inexpressible(f"{key[1]} has no public path")
    for prefix, module in PUBLIC_MODULES.items():
        if f"{key[1]}::".startswith(f"{prefix}::"):
            return f"{module}::{name}"
    return f"std::{modules[0]}::{name}" if crate in ("std", "core", "alloc") else f"{crate}::{name}"


@dataclass(frozen=True)
class Syntax:
    """Writes types as Rust source. Paths are enclosed in backticks until `shorten` imports them."""

    crate: str
    self_type: str = "Self"
    elided: str = "'_"

    def lifetime(self, name: str | None) -> str:
        return self.elided if name in (None, "'_") else str(name)

    def type(self, value: Json) -> str:
        kind, inner = tagged(value)
        match kind:
            case "primitive" | "generic":
                return {"Self": self.self_type, "never": "!"}.get(inner, str(inner))
            case "resolved_path":
                return self.path(inner)
            case "tuple":
                return f"({', '.join(map(self.type, inner))}{',' * (len(inner) == 1)})"
            case "slice":
                return f"[{self.type(inner)}]"
            case "array":
                return f"[{self.type(inner['type'])}; {inner['len']}]"
            case "borrowed_ref":
                target = self.type(inner["type"])
                if tagged(inner["type"])[0] in ("dyn_trait", "impl_trait") and " + " in target:
                    target = f"({target})"
                return f"&{self.lifetime(inner['lifetime'])} {'mut ' * inner['is_mutable']}{target}".replace(
                    "&'_ ", "&"
                )
            case "dyn_trait":
                traits = [self.binder(each) + self.path(each["trait"]) for each in inner["traits"]]
                return "dyn " + " + ".join(traits + [self.lifetime(inner["lifetime"])] * bool(inner["lifetime"]))
            case "impl_trait":
                return f"impl {self.bounds(inner)}"
            case "function_pointer":
                inputs = [each for _, each in inner["sig"]["inputs"]]
                return f"{self.binder(inner)}fn{self.parenthesized(inputs, inner['sig']['output'])}"
            case "qualified_path" if not inner["trait"]["path"]:
                return f"{self.type(inner['self_type'])}::{inner['name']}"
            case "qualified_path":
                return f"<{self.type(inner['self_type'])} as {self.path(inner['trait'])}>::{inner['name']}"
        raise Inexpressible(f"the generator does not support {kind} types")

    def parenthesized(self, inputs: Json, output: Json) -> str:
        inner = replace(self, elided="'_")
        return f"({', '.join(map(inner.type, inputs))})" + (f" -> {inner.type(output)}" if output else "")

    def path(self, path: Json, bindings: Iterable[str] = ()) -> str:
        name = f"`{public_path(key_of(self.crate, path['id']))}`"
        kind, inner = tagged(path["args"] or {"angle_bracketed": {"args": [], "constraints": []}})
        if kind == "parenthesized":
            return name + self.parenthesized(inner["inputs"], inner["output"])
        parts = [
            self.lifetime(value) if tag == "lifetime" else self.type(value) if tag == "type" else value["expr"]
            for tag, value in map(tagged, inner["args"])
        ]
        for each in inner["constraints"]:
            tag, value = tagged(each["binding"])
            parts.append(
                each["name"] + (f" = {self.type(value['type'])}" if tag == "equality" else f": {self.bounds(value)}")
            )
        return name + angled([*parts, *bindings])

    def binder(self, owner: Json) -> str:
        return f"for{names} " if (names := angled(each["name"] for each in owner["generic_params"])) else ""

    def bounds(self, bounds: Json) -> str:
        parts = []
        for kind, inner in map(tagged, bounds):
            if kind == "trait_bound":
                parts.append(self.binder(inner) + "?" * (inner["modifier"] == "maybe") + self.path(inner["trait"]))
            else:
                parts.append(
                    self.lifetime(inner)
                    if kind == "outlives"
                    else f"use<{', '.join(tagged(each)[1] for each in inner)}>"
                )
        return " + ".join(parts)

    def generics(self, *scopes: Json) -> tuple[list[str], list[str]]:
        """The parameters and the `where` predicates of nested scopes."""
        parameters, predicates = [], []
        for scope in scopes:
            for each in scope["params"]:
                kind, inner = tagged(each["kind"])
                if kind == "const":
                    parameters.append(f"const {each['name']}: {self.type(inner['type'])}")
                elif not inner.get("is_synthetic") and each["name"] != "'_":
                    bounds = self.bounds(inner["bounds"]) if kind == "type" else " + ".join(inner["outlives"])
                    parameters.append(f"{each['name']}: {bounds}".removesuffix(": "))
            for kind, inner in map(tagged, scope["where_predicates"]):
                if kind == "lifetime_predicate":
                    predicates.append(f"{inner['lifetime']}: {' + '.join(inner['outlives'])}")
                else:
                    predicates.append(f"{self.binder(inner)}{self.type(inner['type'])}: {self.bounds(inner['bounds'])}")
        return parameters, predicates


def function(name: str, generics: tuple[list[str], list[str]], inputs: str, output: str, body: str) -> str:
    """One line of Rust. It declares `'s`, the name given to an elided lifetime, if it uses it."""
    parameters, predicates = generics
    if re.search(r"'s\b", inputs + output) and "'s" not in parameters:
        parameters = ["'s", *parameters]
    parameters = sorted(parameters, key=lambda each: not each.startswith("'"))
    where = f" where {', '.join(predicates)}" * bool(predicates)
    return f"fn {name}{angled(parameters)}({inputs}){f' -> {output}' * bool(output)}{where} {{ {body} }}"


def arguments(generics: Json) -> list[str]:
    return [each["name"] for each in generics["params"] if not tagged(each["kind"])[1].get("is_synthetic")]


def member(syntax: Syntax, name: str, path: str, item: Json, *scopes: Json) -> str:
    """Calls a function, or reads a constant or static."""
    kind, inner = tagged(item["inner"])
    if kind != "function":
        if kind not in ("constant", "assoc_const", "static"):
            raise Inexpressible(f"the generator does not support {kind} items")
        output, borrow = replace(syntax, elided="'static").type(inner["type"]), kind == "static"
        return "const " + function(
            name, syntax.generics(*scopes), "", "&'static " * borrow + output, "&" * borrow + path
        )
    inputs = [syntax.type(each) for _, each in inner["sig"]["inputs"]]
    output = syntax.type(inner["sig"]["output"]) if inner["sig"]["output"] else ""
    if inputs and inner["sig"]["inputs"][0][0] == "self" and re.match("&(?!')", inputs[0]) and output:
        # The receiver becomes an ordinary parameter, so the elision rule for `&self` no longer applies.
        named = replace(syntax, elided="'s").type(inner["sig"]["output"])
        if named != output:
            inputs[0], output = f"&'s {inputs[0][1:]}", named
    names = [chr(ord("a") + index) for index in range(len(inputs))]
    explicit = angled(each for each in arguments(inner["generics"]) if not each.startswith("'"))
    call = f"{path}{'::' * bool(explicit)}{explicit}({', '.join(names)})"
    return "const " * bool(inner["header"]["is_const"]) + function(
        name,
        syntax.generics(*scopes, inner["generics"]),
        ", ".join(map("{}: {}".format, names, inputs)),
        output,
        f"awaited({call})" if inner["header"]["is_async"] else call,
    )


def is_open(item: Json) -> bool:
    return "non_exhaustive" in item["attrs"]


def fields(syntax: Syntax, item: Json) -> tuple[str, dict[str, str], bool]:
    """The form of a struct or variant, the types of its public fields, and whether it has no other fields."""
    form, inner = tagged(tagged(item["inner"])[1]["kind"])
    numbers = inner["fields"] if isinstance(inner, dict) else inner or []
    public = documented(syntax.crate, numbers)
    hidden = len(public) < len(numbers) or (isinstance(inner, dict) and inner["has_stripped_fields"])
    types = {}
    for field in public:
        name = f"r#{field['name']}" if field["name"] in ("type", "ref", "match") else field["name"]
        try:
            types[name] = syntax.type(field["inner"]["struct_field"])
        except Inexpressible as reason:
            types[name] = "_"
            UNCHECKED.add(f"the type of field {name} of {item['name']}: {reason}")
    return "unit" if inner is None else "tuple" if form == "tuple" else "named", types, not hidden and not is_open(item)


def construct(path: str, form: str, values: dict[str, str], rest: bool = False) -> str:
    """A literal or pattern."""
    if form == "named" or rest:
        return f"{path} {{ {', '.join([*map(': '.join, values.items()), *['..'] * rest])} }}"
    return f"{path}({', '.join(values.values())})" if form == "tuple" else path


def shape(syntax: Syntax, path: str, item: Json) -> str:
    """A struct literal, an exhaustive match, or a conversion between an alias and its target."""
    kind, inner = tagged(item["inner"])
    name, generics = f"_{item['name']}", syntax.generics(inner["generics"])
    own = path + angled(arguments(inner["generics"]))
    syntax = replace(syntax, self_type=own)
    if kind == "type_alias":
        return function(name, generics, f"v: *mut {own}", f"*mut ({syntax.type(inner['type'])})", "v")
    if kind == "struct":
        form, types, is_complete = fields(syntax, item)
        reads = {field: f"is::<{each}>(&v.{field})" for field, each in types.items()}
        if is_complete:
            return function(name, generics, f"v: {own}", own, construct(path, form, reads))
        return function(name, generics, f"v: {own}", "", " ".join(f"{each};" for each in reads.values()))
    units, arms = [], []
    for variant in items(syntax.crate, inner["variants"]):
        form, types, is_complete = fields(syntax, variant)
        names = {field: chr(ord("a") + index) for index, field in enumerate(types)}
        pattern = construct(f"{path}::{variant['name']}", form, names, not is_complete)
        if types:
            arms.append(f"{pattern} => {{ {' '.join(f'is::<{types[field]}>({names[field]});' for field in types)} }}")
        else:
            units.append(pattern)
    arms += [f"{' | '.join(units)} => {{}}"] * bool(units) + ["_ => {}"] * is_open(item)
    return function(name, generics, f"v: {own}", "", f"match &v {{ {' '.join(arms)} }}")


def implementor(syntax: Syntax, path: str, trait: Json, methods: list[Json]) -> str:
    """Implements a trait for a new type that has only the released supertraits and the given methods."""
    lines = []
    for method in methods:
        kind, inner = tagged(method["inner"])
        if kind != "function":
            raise Inexpressible(f"the generator does not support {kind} items in traits")
        inputs = [f"{'self' if name == 'self' else '_'}: {syntax.type(each)}" for name, each in inner["sig"]["inputs"]]
        output = syntax.type(inner["sig"]["output"]) if inner["sig"]["output"] else ""
        body = "async { loop {} }" if output.startswith("impl `std::future::Future`") else "loop {}"
        line = function(method["name"], syntax.generics(inner["generics"]), ", ".join(inputs), output, body)
        lines.append(f"        {'async ' * inner['header']['is_async']}{line}\n")
    header = f"struct Outside<T>(T); impl<T> {path} for Outside<T> where Self: {syntax.bounds(trait['bounds'])}"
    return f"const _: () = {{ {header} {{\n{''.join(lines)}    }} }};"


class Checks:
    """The generated lines, by the public module that they check."""

    def __init__(self, earlier: list[Earlier]) -> None:
        self.earlier = earlier
        self.lines: defaultdict[str, list[str]] = defaultdict(list)
        self.module = ""

    def add(self, subject: str, write: Callable[..., str], *given: object) -> None:
        try:
            line = write(*given)
            if not any(release.has_check(self.module, line) for release in self.earlier):
                self.lines[self.module].append(line)
        except Inexpressible as reason:
            UNCHECKED.add(f"{subject}: {reason}")

    def item(self, crate: str, path: str, item: Json) -> None:
        self.module, _, name = path.rpartition("::")
        syntax, (kind, inner) = Syntax(crate), tagged(item["inner"])
        if kind in ("struct", "enum", "type_alias"):
            self.add(path, shape, syntax, f"`{path}`", item)
        elif kind == "trait":
            self.trait(syntax, path, item)
        else:
            self.add(path, member, syntax, f"_{name}", f"m::{name}", item)
        for block in documented(crate, inner.get("impls", [])):
            if not block["inner"]["impl"]["trait"]:
                self.methods(syntax, path, block["inner"]["impl"])

    def methods(self, syntax: Syntax, path: str, block: Json) -> None:
        own = syntax.type(block["for"])
        for each in documented(syntax.crate, block["items"]):
            name, call = f"_{path.rpartition('::')[2]}_{each['name']}", f"<{own}>::{each['name']}"
            self.add(
                f"{path}::{each['name']}", member, replace(syntax, self_type=own), name, call, each, block["generics"]
            )

    def trait(self, syntax: Syntax, path: str, item: Json) -> None:
        name, trait = f"_{item['name']}", item["inner"]["trait"]
        methods = documented(syntax.crate, trait["items"])
        required = [each for each in methods if not tagged(each["inner"])[1].get("has_body")]
        for chosen in [required] + [methods] * (methods != required):
            self.add(path, implementor, syntax, f"`{path}`", trait, chosen)
        bound = {"trait_bound": {"trait": {"id": item["id"], "args": None}, "generic_params": [], "modifier": "none"}}
        scope = {"params": [{"name": "This", "kind": {"type": {"bounds": [bound]}}}], "where_predicates": []}
        for each in methods:
            call = f"<This as `{path}`>::{each['name']}"
            self.add(
                f"{path}::{each['name']}",
                member,
                replace(syntax, self_type="This"),
                f"{name}_{each['name']}",
                call,
                each,
                scope,
            )
        if trait["bounds"]:
            self.add(path, function, name, ([], []), f"v: impl `{path}`", f"impl {syntax.bounds(trait['bounds'])}", "v")
        if trait["is_dyn_compatible"]:
            self.add(path, function, f"{name}_dyn", ([], []), f"v: &dyn `{path}`", "", "")

    def implementations(self, crate: str) -> None:
        """Returns each type as `impl Trait + ...`, one line for all implementations with the same generics."""
        groups: defaultdict[tuple[str, tuple[str, ...], tuple[str, ...]], set[str]] = defaultdict(set)
        for item in CRATES[crate]["index"].values():
            block = item["inner"].get("impl")
            if item["crate_id"] or not block or not block["trait"] or block["blanket_impl"] or block["is_negative"]:
                continue
            trait = key_of(crate, block["trait"]["id"])[1]
            if trait.rpartition("::")[2] in IGNORED_TRAITS or is_hidden(item):
                continue
            try:
                own = Syntax(crate, elided="'s").type(block["for"])
                syntax = Syntax(crate, own, "'s")
                types = [(each["name"], each["inner"].get("assoc_type")) for each in items(crate, block["items"])]
                bound = syntax.path(
                    block["trait"], [f"{name} = {syntax.type(each['type'])}" for name, each in types if each]
                )
                parameters, predicates = syntax.generics(block["generics"])
            except Internal:
                continue
            except Inexpressible as reason:
                UNCHECKED.add(f"impl {trait}: {reason}")
                continue
            if parameters == ["'de"] and "'de" not in own:
                parameters.remove("'de")
                bound = f"for<'de> {bound}"
            if not any(release.has_implementation(own, bound) for release in self.earlier):
                groups[own, tuple(parameters), tuple(predicates)].add(bound)
        for index, (group, bounds) in enumerate(sorted(groups.items())):
            generics = list(group[1]), list(group[2])
            self.lines[crate].append(
                function(f"_impl{index}", generics, f"v: {group[0]}", f"impl {' + '.join(sorted(bounds))}", "v")
            )


def shorten(code: str) -> str:
    """Imports the paths in backticks. An ambiguous name is prefixed with as many of its modules as it needs."""
    paths = {path: path.split("::") for path in sorted(set(re.findall("`(.*?)`", code)))}
    names, imports = {}, defaultdict(list)
    for path, parts in paths.items():
        is_prelude = path == "std::result::Result"
        others = [each for each in paths.values() if each[-1] == parts[-1] and each != parts and not is_prelude]
        length = next(n for n in range(1, len(parts) + 1) if all(each[-n:] != parts[-n:] for each in others))
        names[path] = "_".join(parts[-length:])
        imports["::".join(parts[:-1])].append(parts[-1] + f" as {names[path]}" * (length > 1))
    uses = "".join(f"use {module}::{{{', '.join(each)}}};\n" for module, each in imports.items())
    return f"{uses}\n{re.sub('`(.*?)`', lambda found: names[found[1]], code)}"


def main(directory: str, earlier: list[Earlier]) -> None:
    for file in sorted(Path(directory).glob("plumbline_*.json")):
        CRATES[file.stem] = document = json.loads(file.read_text())
        if document["format_version"] != FORMAT_VERSION:
            sys.exit(f"{file} has format version {document['format_version']}; the generator reads {FORMAT_VERSION}")
        for number, item in document["index"].items():
            if item["crate_id"] == 0 and number in document["paths"]:
                DEFINITIONS[key_of(file.stem, item["id"])] = file.stem, item
    if not CRATES:
        sys.exit(f"{directory} has no plumbline_*.json files")

    paths = [each for crate, document in CRATES.items() for each in walk(crate, document["root"], crate)]
    INTERNAL.update(key for _, _, key in paths if key in DEFINITIONS)
    # Items are checked through one path: that of an earlier release, or else one in the defining crate.
    released = {path for release in earlier for path in release.paths}
    paths = [each for each in paths if not each[0] or each[1] in released]
    INTERNAL.difference_update(key for _, _, key in paths)
    paths.sort(key=lambda each: (each[1] not in released, each[1].split("::")[0] != each[2][1].split("::")[0], each[1]))
    aliases: defaultdict[tuple[str, str], list[str]] = defaultdict(list)
    for _, path, key in paths:
        module, _, name = path.rpartition("::")
        first = PUBLIC.setdefault(key, path) if key in DEFINITIONS else public_path(key)
        if first != path and not any(path in release.aliases for release in earlier):
            original, _, original_name = first.rpartition("::")
            aliases[module, original].append(name if name == original_name else f"{name} = {original_name}")

    checks = Checks(earlier)
    for key, path in sorted(PUBLIC.items(), key=lambda each: each[1]):
        checks.item(DEFINITIONS[key][0], path, DEFINITIONS[key][1])
    for crate in CRATES:
        checks.implementations(crate)

    code = ""
    for module, lines in sorted(checks.lines.items()):
        code += f"const _: () = {{ use {module} as m;\n" + "".join(f"    {line}\n" for line in lines) + "};\n"
    for index, ((module, original), names) in enumerate(sorted(aliases.items())):
        code += f"same_items!(alias{index}, {module}, {original}: {', '.join(names)});\n"
    print("// @generated by from_rustdoc.py from the rustdoc JSON of a release. Do not edit.")
    print(f"// {len(CRATES)} crates, {len(paths)} public paths, {len(PUBLIC)} items, including those of earlier releases.")
    unchecked = sorted(each for each in UNCHECKED if not any(each in release.text for release in earlier))
    print(f"// Not checked: {len(unchecked)}.", *unchecked, sep="\n// - ")
    print(f"\nuse super::{{awaited, is}};\n{shorten(code)}", end="")


if __name__ == "__main__":
    main(sys.argv[1], [Earlier(file) for file in sys.argv[2:]]) if len(sys.argv) > 1 else sys.exit(__doc__)
