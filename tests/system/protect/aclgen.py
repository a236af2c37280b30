"""Renders the Aerleon exports with Aerleon, which leaves out some terms with only a warning."""

import importlib
import itertools
import re
import shutil
from typing import Any
from xml.etree import ElementTree

from lab import Lab, attempt

STAMP = r"wardmesh-[0-9a-f]{16}\S*of\d+"


def render(lab: Lab, text: str) -> tuple[dict[str, str], str]:
    """Returns the rendered files by suffix, and the log."""
    shutil.rmtree(lab.folder / "out", ignore_errors=True)
    for name in ("def/rules.yaml", "policies/pol/rules.yaml"):
        lab.write(name, text)
    folders = "--base_directory policies --definitions_directory def --output_directory out"
    done = attempt(f"env --chdir {lab.folder} aclgen --max_renderers 1 {folders}")
    assert done.returncode == 0, done.stderr
    return {path.suffix: path.read_text() for path in lab.folder.glob("out/**/rules.*")}, done.stderr


def stateless(lab: Lab, text: str) -> None:
    files, log = render(lab, text)
    for term in re.findall(r"- name: (.*)", text):
        rule = rf"remark {term}\n( remark wardmesh-.*\n)? (permit|deny)"
        assert re.search(rule, files[".acl"]), f"{term} was left out: {log}"
    assert set(re.findall(STAMP, text)) == set(re.findall(STAMP, files[".acl"])), "a stamp was left out"


def applying(terms: list[Any], target: str) -> list[Any]:
    return [one for one in terms if target in one.get("platform", target)]


def palo_alto(terms: list[Any], rendered: str) -> None:
    rules = ElementTree.fromstring(rendered).findall(".//security/rules/entry")
    expected = [(term["name"], "allow" if term["action"] == "accept" else "deny") for term in terms]
    assert [(rule.get("name"), rule.findtext("action")) for rule in rules] == expected
    for rule in rules:
        assert {rule.findtext(f"{side}/member") for side in ("source", "destination")} != {"any"}, rule.get("name")


def aruba(terms: list[Any], rendered: str) -> None:
    """A rule has no name, but its aliases have the term's. A rule for any two hosts would have no alias."""
    rules = re.findall(r"^  (.*) (permit|deny)$", rendered, re.MULTILINE)
    found = [(set(re.findall(r"alias (\S+)_(?:src|dst)", rule)), action) for rule, action in rules]
    expected = [({term["name"]}, "permit" if term["action"] == "accept" else "deny") for term in terms]
    # A term has a rule for each of its ranges of ports.
    found = [one for one, _ in itertools.groupby(found)]
    assert found == expected, f"Aruba lacks {[one for one in expected if one not in found]}"


def stateful(lab: Lab, text: str) -> None:
    """Each target must have exactly its terms, in order, and no rule between any two hosts."""
    files, _ = render(lab, text)
    terms = [term for one in importlib.import_module("yaml").safe_load(text)["filters"] for term in one["terms"]]
    assert files.keys() == {".xml", ".aacl"} and {term["action"] for term in terms} == {"deny"}
    palo_alto(applying(terms, "paloalto"), files[".xml"])
    aruba(applying(terms, "aruba"), files[".aacl"])
