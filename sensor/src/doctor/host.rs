//! Checks the machine: kernel sandboxing support, the spool's free space and permissions, and the
//! log sources.

use std::fs::{self, File, Metadata};
use std::io::{self, Read};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use rustix::process::geteuid;
use wardmesh_common::space::{Level, Room, Space};

use super::{Finding, Say};
use crate::config::{Config, SourceConfig};
use crate::confine::{self, User};
use crate::logs::Tool;
use crate::sensor::volume;
use crate::tail::Place;

const MIB: u64 = 1024 * 1024;

pub(super) fn look(config: &Config, say: Say<'_>) {
    say(protection(confine::supported()));
    let space = volume(config);
    let may_come = config.spool.budget().saturating_sub(config.spool.taken());
    say(room(&space, space.room(), may_come));
    let user = config.user.as_deref().and_then(|user| user.parse().ok());
    say(folder(&config.spool.folder, user));
    for source in config.logs() {
        say(logs(source, user));
    }
}

/// Checks that a source's logs exist, that the sensor's user can read them, and that their format
/// matches the source's type.
fn logs(source: &SourceConfig, user: Option<User>) -> Finding {
    const FIX: &str = "let the sensor's user read them, by their group";
    let place = Place::of(source.tool, &source.path).map_err(|cause| cause.to_string());
    let finding = match place.and_then(|place| place.logs().map_err(|cause| cause.to_string())) {
        Err(cause) => Finding::bad("logs", cause, FIX),
        Ok(logs) if logs.is_empty() => {
            Finding::doubtful("logs", "there are none yet", "start the tool that writes them")
        }
        Ok(logs) => match logs.iter().find(|log| !is_readable(log, user)) {
            Some(log) => Finding::bad("logs", format!("{} cannot be read", log.display()), FIX),
            None => logs
                .iter()
                .find_map(|log| wrong_format(source.tool, log))
                .unwrap_or_else(|| Finding::good("logs", format!("{} can be read", logs.len()))),
        },
    };
    finding.of(source.path.display().to_string())
}

/// Returns a finding if the start of a log contradicts the source's type. Only confined readers may
/// parse logs, so this merely searches for EVE JSON's `event_type` key.
pub(super) fn wrong_format(tool: Tool, log: &Path) -> Option<Finding> {
    let mut start = Vec::new();
    File::open(log).ok()?.take(MIB).read_to_end(&mut start).ok()?;
    let is_eve = String::from_utf8_lossy(&start).contains("\"event_type\":");
    let says = match tool {
        Tool::Suricata if !is_eve && start.contains(&b'\n') => {
            format!("no line at the start of {} is Suricata EVE JSON", log.display())
        }
        Tool::Zeek if is_eve => format!("{} is Suricata EVE JSON, not a Zeek log", log.display()),
        Tool::Suricata | Tool::Zeek => return None,
    };
    Some(Finding::bad("logs", says, "correct the source's type or path"))
}

fn is_readable(log: &Path, user: Option<User>) -> bool {
    match user.filter(|user| user.uid != geteuid()) {
        Some(user) => fs::metadata(log).is_ok_and(|log| may(READ, &log, user)),
        None => File::open(log).is_ok(),
    }
}

/// Reports whether the kernel supports landlock and seccomp.
pub(super) fn protection(supported: (bool, bool)) -> Finding {
    let missing = match supported {
        (true, true) => return Finding::good("kernel", "it has landlock and seccomp"),
        (false, true) => "landlock",
        (true, false) => "seccomp",
        (false, false) => "landlock and seccomp",
    };
    let says = format!("it has no {missing}: a reader that is taken over can do more");
    Finding::doubtful(
        "kernel",
        says,
        "use one of 5.13 or later, with lsm=landlock among its options",
    )
}

/// Checks that the spool can grow by `may_come` bytes without using the volume's reserve.
pub(super) fn room(space: &Space, room: Room, may_come: u64) -> Finding {
    let (path, free) = (space.folder().display(), room.free / MIB);
    let way_out = "free space, enlarge the volume, or lower spool.budget_bytes";
    let finding = match room.level(space.limits()) {
        Level::Spent | Level::Critical if !room.files => {
            Finding::bad("disk", "the volume can take no more files", "remove some")
        }
        Level::Spent | Level::Critical => {
            let reserve = space.limits().reserve / MIB;
            let says = format!("{free} MiB are free, below spool.reserve_bytes ({reserve} MiB)");
            Finding::bad("disk", says, way_out)
        }
        Level::Low | Level::Ample
            if room.free < may_come.saturating_add(space.limits().reserve) =>
        {
            let says = format!(
                "{free} MiB are free, less than the spool may still take ({} MiB)",
                may_come / MIB
            );
            Finding::doubtful("disk", says, way_out)
        }
        Level::Low | Level::Ample => Finding::good("disk", format!("{free} MiB are free")),
    };
    finding.of(path.to_string()).measured("free_bytes", room.free)
}

/// Checks that the sensor's user can write to the spool's folder or, if it does not exist yet, to
/// its nearest existing ancestor.
pub(super) fn folder(folder: &Path, user: Option<User>) -> Finding {
    let existing = folder.ancestors().find(|folder| folder.is_dir()).unwrap_or(Path::new("."));
    let writable = match user.filter(|user| user.uid != geteuid()) {
        Some(user) => belongs(existing, folder, user),
        None => try_to_write(existing),
    };
    let finding = match writable {
        Ok(()) => Finding::good("spool", "its folder can be written"),
        Err((path, cause)) => {
            let whom = user.map_or_else(
                || "the user that the sensor runs as".to_owned(),
                |User { uid, gid }| format!("{}:{}", uid.as_raw(), gid.as_raw()),
            );
            let says = format!("{} cannot be written: {cause}", path.display());
            Finding::bad("spool", says, format!("give {} to {whom}", path.display()))
        }
    };
    finding.of(folder.display().to_string())
}

type Unwritable = (PathBuf, io::Error);

/// Creates and removes a test file. A running spool ignores files that are not its own.
fn try_to_write(folder: &Path) -> Result<(), Unwritable> {
    let file = folder.join(format!(".doctor-{}", std::process::id()));
    let tried = File::create_new(&file).and_then(|_| fs::remove_file(&file));
    tried.map_err(|cause| (folder.to_owned(), cause))
}

/// Checks by owner and mode whether `user` could write to `existing` and to the spool's files. A
/// test write would only show the current user's rights. The files are checked because a sensor
/// that was once run as root leaves files that its normal user cannot open.
fn belongs(existing: &Path, spool: &Path, user: User) -> Result<(), Unwritable> {
    let refused = |path: &Path| (path.to_owned(), io::ErrorKind::PermissionDenied.into());
    let look = |path: &Path| fs::metadata(path).map_err(|cause| (path.to_owned(), cause));
    if !may(WRITE, &look(existing)?, user) {
        return Err(refused(existing));
    }
    let files = if existing == spool { fs::read_dir(spool).ok() } else { None };
    for file in files.into_iter().flatten().flatten() {
        match look(&file.path()) {
            Ok(metadata) if !may(WRITE, &metadata, user) => return Err(refused(&file.path())),
            // A running sensor may delete a file in the meantime.
            Err((_, cause)) if cause.kind() != io::ErrorKind::NotFound => {
                return Err((file.path(), cause));
            }
            _ => {}
        }
    }
    Ok(())
}

/// Permission bits of a file mode (inode(7)).
const READ: u32 = 0o4;
const WRITE: u32 = 0o2;

fn may(what: u32, file: &Metadata, User { uid, gid }: User) -> bool {
    let shift = match () {
        () if file.uid() == uid.as_raw() => 6,
        () if file.gid() == gid.as_raw() => 3,
        () => 0,
    };
    file.mode() >> shift & what != 0
}
