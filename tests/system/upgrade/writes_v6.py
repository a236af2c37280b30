"""The writes that need apply version 6, made with the CLI and the API of release 0.6.0."""

from harness.nodes import Node
from writes_v5 import WritesV5


class WritesV6(WritesV5):
    """One round of writes, with a sink of digests and the removal of a network's devices."""

    def write_all(self) -> None:
        super().write_all()
        mail = f"--type email --url smtp://{self.syslog} --to soc@example.org"
        self.run(f"sinks add {self.tag}-digest {mail} --topic findings,digest")
        self.run(f"devices remove --site {self.tag} --subnet 10.93.0.0/16 --reason {self.tag} --yes")

    def check_stored(self, node: Node) -> None:
        super().check_stored(node)
        assert "digest" in self.row("sinks", name=f"{self.tag}-digest")["topics"], node.name
