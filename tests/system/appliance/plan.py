"""The kinds of steps, their names on the command line, and the sequence of accidents that a seed gives."""

import random
import re
from collections.abc import Callable
from dataclasses import dataclass

from appliance import accidents, outcomes, procedures
from appliance.accidents import Causes, Variant
from appliance.clinic import Clinic
from appliance.clock import DAY, HOUR, MINUTE, YEAR

Play = Callable[[Clinic, Variant], Causes]
UNITS = {"m": MINUTE, "h": HOUR, "d": DAY, "y": YEAR}
ACCIDENTS: dict[str, Play] = {
    "kill-serve": accidents.kill_serve,
    "kill-sensor": accidents.kill_sensor,
    "hang": accidents.hang,
    "stop": accidents.stop,
    "clock": accidents.step_clock,
    "outage": accidents.outage,
    "lost-interface": accidents.lose_interface,
    "renamed-interface": accidents.rename_interface,
    "down-interface": accidents.disable_interface,
    "new-address": accidents.change_address,
    "new-name": accidents.change_name,
    "full-disk": accidents.fill_disk,
    "restore": accidents.restore_backup,
    "lost-machine": accidents.lose_machine,
    "hang-up": outcomes.hang_up,
    "one-way-mirror": outcomes.mirror_one_way,
    "stalled-reader": outcomes.stall_reader,
    "full-spool": outcomes.fill_spool,
    "closed-mailbox": outcomes.close_mailbox,
    "failing-feeds": outcomes.fail_feeds,
    "unmounted-disk": outcomes.unmount_disk,
    # It takes 16 minutes, so no seed draws it.
    "lost-mirror": outcomes.lose_mirror,
}
MANUAL: dict[str, Play] = {
    "backup-folder": procedures.backup_folder,
    "backup-disk": procedures.backup_disk,
    "other-folder": procedures.other_folder,
    "refused-restore": procedures.refused_restore,
    "lost-machine": accidents.lose_machine,
    "lost-recovery-file": procedures.lose_recovery_file,
}
KINDS = ACCIDENTS | MANUAL


@dataclass(frozen=True)
class Step:
    name: str
    play: Play
    variant: Variant

    @property
    def ends_clinic(self) -> bool:
        return self.play is procedures.lose_recovery_file


def step(name: str) -> Step:
    """Read KIND[:SPAN][:restart], such as `clock:-10h:restart`. Clock steps and outages need the span."""
    match = re.fullmatch(r"(?P<kind>[a-z-]+)(:(?P<count>[+-]?\d+)(?P<unit>[mhdy]))?(?P<restart>:restart)?", name)
    if not match or match["kind"] not in KINDS or bool(match["unit"]) != (match["kind"] in ("clock", "outage")):
        raise ValueError(name)
    seconds = int(match["count"]) * UNITS[match["unit"]] if match["unit"] else 0
    return Step(name, KINDS[match["kind"]], Variant(seconds, bool(match["restart"])))


def deck(chance: random.Random) -> list[str]:
    """Return every kind of accident, shuffled. The clock steps by minutes, hours and years."""
    timings = ("", ":restart")
    sizes = [f"{chance.randint(5, 50)}m", f"{chance.randint(1, 14)}h", f"{chance.randint(1, 10)}y"]
    sizes.append(chance.choice(sizes))
    chance.shuffle(sizes)
    names = ["kill-serve", "kill-sensor", "hang", "stop", "restore", "lost-machine", "full-disk"]
    names += ["hang-up", "one-way-mirror", "closed-mailbox", "failing-feeds", "unmounted-disk"]
    names += ["stalled-reader", "full-spool"]
    names += [f"clock:{sign}{sizes.pop()}{timing}" for sign in "+-" for timing in timings]
    # The remote sensor's certificate expires in both outages, and can be renewed only after the first.
    names += [f"outage:{chance.randint(31, 89)}d", f"outage:{chance.randint(366, 426)}d"]
    names += [kind + timing for kind in ("lost-interface", "renamed-interface") for timing in timings]
    names += [kind + chance.choice(timings) for kind in ("down-interface", "new-address", "new-name")]
    names += chance.choice([[], ["full-disk:restart"]])
    chance.shuffle(names)
    return names


def draw(seed: int, length: int | None) -> list[Step]:
    """Return one deck, or the first `length` accidents of successive decks."""
    chance = random.Random(seed)
    names = deck(chance)
    while length and len(names) < length:
        names += deck(chance)
    return [step(name) for name in names[:length]]


def starting_offset(steps: list[Step]) -> int:
    """Start so far in the past that the last outage ends at the host's time.

    The kernel dates packets by the host's clock. A node counts a packet from the future as seen now, but would
    believe one from the past, so the clinic's true time must never be ahead of the host's.
    """
    return -sum(one.variant.seconds for one in steps if one.play is accidents.outage)
