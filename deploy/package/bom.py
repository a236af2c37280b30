"""What a program is made of, as CycloneDX 1.5: `bom.py PROGRAM TARGET`. From the lock file, through cargo's own answer."""

import json
import pathlib
import subprocess
import sys
import zipfile

program, target = sys.argv[1:]
package = {"wardmesh": "wardmesh-cli"}.get(program, program)
command = ["cargo", "metadata", "--locked", "--format-version", "1", "--filter-platform", target]
metadata = json.loads(subprocess.run(command, check=True, capture_output=True, text=True).stdout)
packages = {one["id"]: one for one in metadata["packages"]}
nodes = {node["id"]: node for node in metadata["resolve"]["nodes"]}


def linked(start):
    """The packages that end up in the program: neither tests' nor what only runs at build time."""
    found, waiting = set(), [start]
    while waiting:
        name = waiting.pop()
        if name not in found:
            found.add(name)
            waiting += [one["pkg"] for one in nodes[name]["deps"] if any(kind["kind"] is None for kind in one["dep_kinds"])]
    return found


def component(one):
    purl = f"pkg:cargo/{one['name']}@{one['version']}"
    licence = (one["license"] or "NOASSERTION").replace("/", " OR ")
    return {"type": "library", "bom-ref": purl, "name": one["name"], "version": one["version"], "purl": purl,
            "licenses": [{"expression": licence}]}


def page():
    """What the page of the API is made of, which the aggregator's build script packs into the program."""
    crate = next(one for one in metadata["packages"] if one["name"] == "utoipa-swagger-ui-vendored")
    (archive,) = pathlib.Path(crate["manifest_path"]).parent.glob("**/*.zip")
    version = zipfile.ZipFile(archive).namelist()[0].split("/")[0].rpartition("-")[2]
    purl = f"pkg:npm/swagger-ui-dist@{version}"
    return {"type": "library", "bom-ref": purl, "name": "swagger-ui-dist", "version": version, "purl": purl,
            "licenses": [{"expression": "Apache-2.0"}]}


root = next(one for one in metadata["packages"] if one["name"] == package)
parts = linked(root["id"])
registry = next(one for one in metadata["packages"] if one["name"] == "oui-data")  # Packed by a build script too.
pages = [page(), component(registry)] if any(packages[name]["name"] == "wardmesh-aggregator" for name in parts) else []
print(json.dumps({
    "bomFormat": "CycloneDX", "specVersion": "1.5", "version": 1,
    "metadata": {"component": {**component(root), "type": "application", "name": program}},
    "components": sorted([component(packages[name]) for name in parts - {root["id"]}] + pages, key=lambda one: one["purl"]),
    "dependencies": sorted(({
        "ref": component(packages[name])["purl"],
        "dependsOn": sorted({component(packages[one["pkg"]])["purl"] for one in nodes[name]["deps"] if one["pkg"] in parts}),
    } for name in parts), key=lambda one: one["ref"]),
}, indent=1))
