"""The writes that need apply version 4, made with the CLI and the API of release 0.4.0."""

import json
from datetime import UTC, datetime, timedelta

from harness.nodes import Node
from writes_v3 import JSON, WritesV3


class WritesV4(WritesV3):
    """One round of writes, with documents of two kinds and an exception with terms."""

    def write_all(self) -> None:
        super().write_all()
        self.documents()
        self.exceptions()

    def documents(self) -> None:
        for model, date in ((self.tag, "2031-01-31"), (self.removed, "2031-01-31"), (self.removed, None)):
            support = {"model": model, "date": date, "source": self.tag}
            self.send("PUT", "/api/v1/models/support", json.dumps(support), JSON, 204)
        self.send("PUT", "/api/v1/setup", json.dumps({"skipped": ["mail"]}), JSON, 204)

    def exceptions(self) -> None:
        start, end = (f"{datetime.now(UTC) + timedelta(days=days):%FT%TZ}" for days in (1, 2))
        terms = f"--host 192.0.2.0/24 --target {self.tag}.example --from {start} --until {end}"
        self.run(f"exceptions add {terms} --reason {self.tag}")

    def check_stored(self, node: Node) -> None:
        super().check_stored(node)
        assert self.row("exceptions", targets=[f"{self.tag}.example"], status="scheduled"), node.name
        reviews = [node.get("models/review", model=model) for model in (self.tag, self.removed)]
        assert [review.get("support_source") for review in reviews] == [self.tag, None], reviews
