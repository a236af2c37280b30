"""The charts and the values that they are tried with, rendered by Helm's own engine."""

import functools
import pathlib

import helm_python as helm
import yaml

ROOT = pathlib.Path(__file__).resolve().parents[3]
FOLDER = ROOT / "deploy/helm"
CHARTS = ("wardmesh-aggregator", "wardmesh-sensor")


@functools.cache
def loaded(chart):
    return helm.Chart.load(FOLDER / chart)


def render(chart, values):
    """The text of each template that gives one, as release `wardmesh` in the namespace `wardmesh`."""
    texts = loaded(chart).render(values, name="wardmesh", namespace="wardmesh")
    return {path.partition("/templates/")[2]: text for path, text in sorted(texts.items()) if text.strip()}


class Case:
    """A chart with one file of values."""

    def __init__(self, file):
        self.chart, self.name = file.parent.parent.name, file.name.removesuffix("-values.yaml")
        self.values = yaml.safe_load(file.read_text())
        self.all_values = loaded(self.chart).merge_values(self.values)
        self.texts = render(self.chart, self.values)
        self.notes = self.texts.pop("NOTES.txt")
        self.objects = [thing for text in self.texts.values() for thing in yaml.safe_load_all(text) if thing]

    def __str__(self):
        return f"{self.chart} {self.name}"

    def kind(self, *kinds):
        """The objects of these kinds."""
        return [thing for thing in self.objects if thing["kind"] in kinds]

    def config(self):
        """The rendered configuration file, as text."""
        return next(text for thing in self.kind("ConfigMap") for name, text in thing.get("data", {}).items()
                    if name.endswith(".toml"))


def cases():
    """Every chart with each of its files of values."""
    return [Case(file) for file in sorted(FOLDER.glob("*/ci/*-values.yaml"))]
