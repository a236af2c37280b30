"""Wall clocks that libfaketime moves. The host's clock never changes."""

import time
from pathlib import Path

MINUTE = 60
HOUR = 60 * MINUTE
DAY = 24 * HOUR
YEAR = 365 * DAY
CACHE_SECONDS = 1


def variables(folder: Path) -> list[str]:
    """Return the environment in which a program follows the clock in `folder`."""
    library = next(Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"))
    return [
        f"LD_PRELOAD={library}",
        f"FAKETIME_TIMESTAMP_FILE={folder}/offset",
        f"FAKETIME_CACHE_DURATION={CACHE_SECONDS}",
        "FAKETIME_DONT_FAKE_MONOTONIC=1",
        "FAKETIME_DISABLE_SHM=1",
    ]


class Clock:
    """A clock that is `offset` seconds ahead of the host's."""

    def __init__(self, folder: Path, offset: int) -> None:
        self.folder = folder
        self.offset = offset
        folder.mkdir()
        self.publish()

    def now(self) -> float:
        return time.time() + self.offset

    def step(self, seconds: int) -> None:
        """Move the clock, and wait until running programs follow."""
        self.offset += seconds
        self.publish()
        time.sleep(CACHE_SECONDS + 1)

    def publish(self) -> None:
        staged = self.folder / "staged"
        staged.write_text(f"{self.offset:+d}\n")
        staged.replace(self.folder / "offset")
