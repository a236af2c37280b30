"""Weighs all statements about a CVE to label each pair of installed product and CVE."""

import re
from collections import Counter, defaultdict
from dataclasses import dataclass, field

import aliases
import names
import ranges
import versions
from fleet import Installed
from records import Statement, split_of

Pair = tuple[str, str]  # asset tag and CVE

# Releases that share their updates with one of another name, and a part of that name.
SAME_WINDOWS = {"windows_server_2003_r2": "2003"}


@dataclass
class Labels:
    """A pair that is neither true nor excluded is false."""

    true: set[Pair] = field(default_factory=set)
    excluded: dict[Pair, str] = field(default_factory=dict)
    evidence: dict[Pair, list[Statement]] = field(default_factory=dict)


def by_cve(statements: list[Statement]) -> dict[str, list[Statement]]:
    grouped = defaultdict(list)
    for statement in statements:
        grouped[statement.cve].append(statement)
    return grouped


def verdicts(item: Installed, statements: list[Statement]) -> set[ranges.Verdict]:
    """One verdict for each source that speaks."""
    if item.kind == "package":
        records = {s.record for s in statements}
        return {ranges.some(ranges.osv_entry(item, s.entry) for s in statements if s.record == r) for r in records}
    judges = {"nvd": ranges.nvd, "cna": ranges.cna}
    own = {source: [s for s in statements if s.source == source] for source in judges}
    return {judges[source](item, own[source]) for source in judges if own[source]}


def may_be(item: Installed, other: Statement, *, free_text: bool) -> bool:
    """Whether a statement under another name may be about the installed product."""
    if aliases.related(names.identity(item.vendor, item.product), other.identity):
        return True
    ours, theirs = names.product_words(item.vendor, item.product), names.product_words(other.vendor, other.product)
    if names.is_windows(item.vendor, item.product):
        family = other.product in ("windows", "windows_10", "windows_11", "windows_nt", "windows_server")
        if item.product in SAME_WINDOWS and SAME_WINDOWS[item.product] in other.product.lower().replace(" ", "_"):
            return True
        return family and item.product.startswith(other.product) or other.product.lower() == "windows"
    if other.source == "osv":
        return ":" not in other.vendor and ours == names.words(other.product.split(":")[-1])
    if "".join(ours) == "".join(theirs):
        return True
    if other.source == "nvd" and not free_text:
        return False
    makers = names.maker(item.vendor), names.maker(other.vendor)
    related = makers[0] in makers[1] or makers[1] in makers[0]
    shared = len(set(ours) & set(theirs))
    contained = shared == min(len(set(ours)), len(set(theirs)))
    if not related:
        return contained and shared >= 3  # product lines change owners
    return shared >= 2 or (shared == 1 and contained)


class Oracle:
    def __init__(self, statements: list[Statement], split: str) -> None:
        self.split = split
        self.cves = by_cve(statements)
        self.named: dict[tuple[str, str], list[Statement]] = defaultdict(list)
        self.identical: dict[str, list[Statement]] = defaultdict(list)
        for s in statements:
            self.named[s.vendor, s.product].append(s)
            if s.source != "osv":
                self.identical[s.identity].append(s)
        self.doubts: dict[tuple[str, str], set[str]] = {}

    def about(self, item: Installed) -> list[Statement]:
        if item.kind == "package":
            return self.named[item.vendor, item.product]
        known_as = aliases.all_names(names.identity(item.vendor, item.product))
        return [s for name in known_as for s in self.identical.get(name, [])]

    def upstream_cves(self, item: Installed) -> set[str]:
        """CVEs of a package in any release, and those of its upstream project that may cover its version."""
        own = {s.cve for (_, name), group in self.named.items() if name == item.product for s in group}
        listed = [{s.identity for s in self.cves[cve] if s.source == "nvd" and s.part == "a"} for cve in own]
        counts = Counter(name for products in listed for name in products)
        upstream = {name for name, count in counts.items() if count == max(counts.values())}
        stem = names.words(item.product.split(":")[-1])[0].rstrip("0123456789")
        upstream |= {name for name in self.identical if name.split(":")[1] == stem}
        plain = re.sub(r"^\d+:|-[^-]*$", "", item.version).replace("_p", "p") if ":" in item.vendor else item.version
        source = Installed("named component", "", item.product, *versions.split_update(re.split(r"[+~]", plain)[0]))
        flaws = by_cve([s for name in upstream for s in self.identical[name]])
        return own | {cve for cve, statements in flaws.items() if verdicts(source, statements) != {False}}

    def doubtful(self, item: Installed) -> set[str]:
        """CVEs that may concern the product although no source names it plainly."""
        key = item.vendor, item.product
        if item.kind == "package":
            return self.upstream_cves(item)
        if key not in self.doubts:
            free_text = all(s.source != "nvd" for s in self.about(item))
            self.doubts[key] = {s.cve for s in self.about(item) if s.source == "adp"}
            for group in self.named.values():
                for source in {s.source: s for s in group}.values():
                    if source.identity != names.identity(*key) and may_be(item, source, free_text=free_text):
                        self.doubts[key] |= {s.cve for s in group if s.source == source.source and not s.platform}
        return self.doubts[key]

    def label(self, fleet: list[Installed]) -> Labels:
        versions.order_maven(
            (item.version, bound)
            for item in fleet
            if item.vendor == "Maven"
            for s in self.about(item)
            for interval in ranges.osv_intervals(s.entry)
            for bound, _ in interval
        )
        labels = Labels()
        for item in (item for item in fleet if item.kind != "namesake"):
            spoken = by_cve([s for s in self.about(item) if s.source != "adp"])
            for cve in self.doubtful(item) - spoken.keys():
                labels.excluded[item.tag, cve] = "named only under a related name or release"
            for cve, statements in spoken.items():
                pair, found = (item.tag, cve), verdicts(item, statements)
                labels.evidence[pair] = ours = [s for s in statements if split_of(s.key) == self.split]
                if {True, False} <= found:
                    labels.excluded[pair] = "contradictory sources"
                elif True in found and True not in verdicts(item, ours):
                    labels.excluded[pair] = "true only by a name in the other split"
                elif True in found:
                    labels.true.add(pair)
                elif None in found:
                    labels.excluded[pair] = "version or platform not settled"
        return labels
