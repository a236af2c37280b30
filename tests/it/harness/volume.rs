//! A volume that can be filled and made larger: a tmpfs in a mount namespace of the test's own, so that
//! nothing is left mounted however the test ends.

use std::fs::OpenOptions;
use std::io::{ErrorKind, Write};
use std::path::{Path, PathBuf};
use std::process::Command;

/// Set in a test that runs in a namespace of its own.
const INSIDE: &str = "WARDMESH_TEST_NAMESPACE";

/// A volume under test.
pub(crate) struct Volume {
    pub(crate) folder: PathBuf,
}

/// Runs the test of this name again, in a mount namespace of its own; true inside it. False outside:
/// the test is done then, or left out, loudly, where the system does not allow it.
#[track_caller]
pub(crate) fn inside(test: &str) -> bool {
    let probe = "mount -t tmpfs -o size=64k tmpfs /mnt && umount /mnt";
    within(test, &["--mount", "--propagation", "private"], probe)
}

/// The same in a network namespace of its own, whose loopback is up.
#[track_caller]
pub(crate) fn on_a_network(test: &str) -> bool {
    let probe = "ip link add probe0 type veth peer name probe1 && python3 --version";
    within(test, &["--net"], probe)
}

#[track_caller]
fn within(test: &str, namespaces: &[&str], probe: &str) -> bool {
    if std::env::var_os(INSIDE).is_some() {
        return true;
    }
    let unshare = || {
        let mut command = Command::new("unshare");
        command.args(namespaces);
        command
    };
    let allowed = unshare().args(["sh", "-c", probe]).output();
    if !allowed.is_ok_and(|output| output.status.success()) {
        super::left_out(
            test,
            &format!("'{probe}' fails in a namespace here (needs root and these programs)"),
        );
        return false;
    }
    let program = std::env::current_exe().unwrap();
    let status = unshare()
        .arg(program)
        .args(["--exact", test, "--nocapture"])
        .env(INSIDE, "1")
        .status()
        .unwrap();
    assert!(status.success(), "{test} failed in its namespace: {status}");
    false
}

fn mount(arguments: &[&str], folder: &Path) {
    let done = Command::new("mount").args(arguments).arg(folder).output().unwrap();
    assert!(done.status.success(), "mount: {}", String::from_utf8_lossy(&done.stderr));
}

/// Lets go of the volumes below a folder, which could not be removed otherwise.
pub(crate) fn unmount_below(folder: &Path) {
    let mounts = std::fs::read_to_string("/proc/thread-self/mounts").unwrap_or_default();
    let points = mounts.lines().filter_map(|line| line.split(' ').nth(1));
    for point in points.filter(|point| Path::new(point).starts_with(folder)) {
        // Whoever still runs there keeps it until then.
        drop(Command::new("umount").args(["--lazy", point]).status());
    }
}

impl Volume {
    /// Mounts an empty volume of so many MiB over a folder.
    pub(crate) fn mount(folder: &Path, mib: u32) -> Self {
        std::fs::create_dir_all(folder).unwrap();
        mount(&["-t", "tmpfs", "-o", &format!("size={mib}m"), "tmpfs"], folder);
        Self { folder: folder.to_owned() }
    }

    /// Writes until not a byte is left.
    pub(crate) fn fill(&self) {
        let mut filler = OpenOptions::new();
        let path = self.folder.join("filler");
        let mut filler = filler.create(true).append(true).open(path).unwrap();
        for block in [1 << 20, 4096, 1] {
            loop {
                match filler.write(&vec![0; block]) {
                    Ok(_) => {}
                    Err(cause) if cause.kind() == ErrorKind::StorageFull => break,
                    Err(cause) => panic!("{cause}"),
                }
            }
        }
    }

    /// Makes it so many MiB large; what is in it stays.
    pub(crate) fn grow(&self, mib: u32) {
        mount(&["-o", &format!("remount,size={mib}m")], &self.folder);
    }
}
