//! Finds out whether a folder is on a dm-crypt volume, from Linux's sysfs and procfs.
//!
//! ```text
//! folder ─► device number, or the mount's source ─► block device ─► the devices below it
//! ```
//!
//! Encryption by a hypervisor, a SAN, a drive or the file system is invisible here, so this module
//! cannot prove that a volume is unencrypted. Nothing under `/dev` is read, because a sandboxed
//! service or a container has a private `/dev`.

use std::fs::{self, File};
use std::os::fd::AsRawFd;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

/// Maximum depth to which stacked block devices are followed. Real stacks have fewer than ten
/// layers.
const LAYERS_MAX: usize = 16;

/// The types in cryptsetup's device-mapper UUIDs (`CRYPT-TYPE-…`) that do not imply encryption.
/// `SUBDEV` is a helper device, such as the integrity layer below LUKS2.
const WITHOUT_CIPHER: [&str; 3] = ["VERITY", "INTEGRITY", "SUBDEV"];

/// A volume's encryption, as far as the kernel shows it. The variants are ordered from weakest to
/// strongest, and a volume that spans several devices gets the weakest of their results.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Encryption {
    /// Some data reaches a disk without passing dm-crypt.
    NotFound,
    /// The volume cannot be traced to its disks, as with NFS, ZFS, an overlay or a loop device.
    Unknown,
    /// All data passes dm-crypt, as with LUKS.
    DmCrypt,
}

impl Encryption {
    /// Examines the volume that holds `folder`. Returns [`Self::Unknown`] if the folder cannot be
    /// opened.
    #[must_use]
    pub fn of(folder: &Path) -> Self {
        examine(folder).unwrap_or(Self::Unknown)
    }

    /// The variant's name, as used in a metric label.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::NotFound => "not-found",
            Self::Unknown => "unknown",
            Self::DmCrypt => "dm-crypt",
        }
    }

    /// Reads the result of [`Self::as_str`]. Any other text is [`Self::Unknown`].
    #[must_use]
    pub fn from_label(label: &str) -> Self {
        let known = [Self::NotFound, Self::DmCrypt].into_iter().find(|one| one.as_str() == label);
        known.unwrap_or(Self::Unknown)
    }
}

fn examine(folder: &Path) -> Option<Encryption> {
    let open = File::open(folder).ok()?;
    let device = open.metadata().ok()?.dev();
    let number = format!("{}:{}", rustix::fs::major(device), rustix::fs::minor(device));
    let info = read(Path::new(&format!("/proc/self/fdinfo/{}", open.as_raw_fd())));
    let mount_id = info.lines().find_map(|line| line.strip_prefix("mnt_id:")).unwrap_or_default();
    Some(of_volume(Path::new("/"), &number, mount_id.trim()))
}

/// Examines the volume whose device `number` is `MAJOR:MINOR`, reading sysfs and procfs under
/// `root`. If no block device has that number, uses the source of the mount `mount_id`.
fn of_volume(root: &Path, number: &str, mount_id: &str) -> Encryption {
    let device = root.join("sys/dev/block").join(number);
    if device.is_dir() {
        return of_device(&device, LAYERS_MAX);
    }
    // No block device has this number, as with btrfs, so look up the mount's source.
    let devices = mounted_devices(root, mount_id).unwrap_or_default();
    lowest(&devices, LAYERS_MAX).unwrap_or(Encryption::Unknown)
}

/// Examines a block device by its folder in sysfs.
fn of_device(device: &Path, layers_left: usize) -> Encryption {
    let Some(layers_left) = layers_left.checked_sub(1).filter(|_| device.is_dir()) else {
        return Encryption::Unknown;
    };
    if is_encrypting(&read(&device.join("dm/uuid"))) {
        return Encryption::DmCrypt;
    }
    if device.join("partition").exists() {
        // The kernel resolves the symlink `device` before `..`, so this path is the partition's
        // disk.
        return of_device(&device.join(".."), layers_left);
    }
    if device.join("loop").exists() {
        // A loop device's backing file may be on an encrypted volume.
        return Encryption::Unknown;
    }
    lowest(&entries(&device.join("slaves")), layers_left).unwrap_or(Encryption::NotFound)
}

fn lowest(devices: &[PathBuf], layers_left: usize) -> Option<Encryption> {
    devices.iter().map(|device| of_device(device, layers_left)).min()
}

fn is_encrypting(uuid: &str) -> bool {
    let kind = uuid.strip_prefix("CRYPT-").and_then(|rest| rest.split('-').next());
    kind.is_some_and(|kind| !WITHOUT_CIPHER.contains(&kind))
}

/// The block devices of a mount, by its source in `mountinfo` (proc(5)).
fn mounted_devices(root: &Path, mount_id: &str) -> Option<Vec<PathBuf>> {
    let mounts = read(&root.join("proc/self/mountinfo"));
    let mount = mounts.lines().find(|line| line.split(' ').next() == Some(mount_id))?;
    let mut fields = mount.split_once(" - ")?.1.split(' ');
    let file_system = fields.next()?;
    let source = named_device(root, fields.next()?)?;
    if file_system != "btrfs" {
        return Some(vec![source]);
    }
    // A btrfs file system can span several devices, and the mount's source names only one.
    let name = source.file_name()?;
    entries(&root.join("sys/fs/btrfs"))
        .into_iter()
        .map(|one| one.join("devices"))
        .find(|devices| devices.join(name).exists())
        .map(|devices| entries(&devices))
}

/// The folder in sysfs of a device such as `/dev/sda1` or `/dev/mapper/data`.
fn named_device(root: &Path, source: &str) -> Option<PathBuf> {
    let devices = root.join("sys/class/block");
    let name = source.strip_prefix("/dev/")?;
    let Some(mapping) = name.strip_prefix("mapper/") else {
        return Some(devices.join(name));
    };
    entries(&devices).into_iter().find(|device| read(&device.join("dm/name")).trim() == mapping)
}

/// A file's text, or an empty string if it cannot be read. Invalid UTF-8 is replaced, because a
/// mount point in `mountinfo` may contain any bytes.
fn read(file: &Path) -> String {
    String::from_utf8_lossy(&fs::read(file).unwrap_or_default()).into_owned()
}

fn entries(folder: &Path) -> Vec<PathBuf> {
    fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path()).collect()
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::symlink;

    use super::Encryption::{DmCrypt, NotFound, Unknown};
    use super::*;

    /// A fake sysfs and procfs in a temporary folder. Each device's name also serves as its device
    /// number.
    struct Machine(tempfile::TempDir);

    impl Machine {
        fn new() -> Self {
            let machine = Self(tempfile::tempdir().unwrap());
            for disk in ["sda", "sdb", "loop0"] {
                machine.device(disk, &[]);
            }
            machine.write("sys/devices/loop0/loop/backing_file", "/volume.img");
            machine.partition("sda", "sda1");
            machine.mapping("luks", "CRYPT-LUKS2-0a1b-luks", &["sda1"]);
            machine.mapping("plain", "CRYPT-PLAIN-VERITY", &["sdb"]);
            machine.mapping("verity", "CRYPT-VERITY-0a1b-verity", &["sdb"]);
            machine.mapping("integrity", "CRYPT-INTEGRITY-integrity", &["sdb"]);
            machine.mapping("helper", "CRYPT-SUBDEV-0a1b-helper", &["sdb"]);
            machine.mapping("verity-on-luks", "CRYPT-VERITY-0a1b-v", &["dm-luks"]);
            machine.mapping("lvm", "LVM-0a1b", &["dm-luks", "dm-plain"]);
            machine.mapping("half", "LVM-0a1b", &["dm-luks", "sdb"]);
            machine.mapping("lost", "LVM-0a1b", &["dm-luks", "gone"]);
            machine.mapping("cycle", "LVM-0a1b", &["dm-cycle"]);
            machine.device("md0", &["dm-lvm", "dm-plain"]);
            machine.partition("md0", "md0p1");
            machine
        }

        fn path(&self, path: &str) -> PathBuf {
            let path = self.0.path().join(path);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            path
        }

        fn write(&self, path: &str, text: &str) {
            fs::write(self.path(path), format!("{text}\n")).unwrap();
        }

        fn link(&self, folder: &str, device: &str) {
            let name = device.rsplit('/').next().unwrap();
            let target = self.path(&format!("sys/devices/{device}"));
            symlink(target, self.path(&format!("{folder}/{name}"))).unwrap();
        }

        fn list(&self, device: &str) {
            self.link("sys/dev/block", device);
            self.link("sys/class/block", device);
        }

        fn device(&self, name: &str, below: &[&str]) {
            let slaves = format!("sys/devices/{name}/slaves");
            fs::create_dir(self.path(&slaves)).unwrap();
            for lower in below {
                let target = self.path(&format!("sys/class/block/{lower}"));
                symlink(target, self.path(&format!("{slaves}/{lower}"))).unwrap();
            }
            self.list(name);
        }

        fn partition(&self, disk: &str, name: &str) {
            self.write(&format!("sys/devices/{disk}/{name}/partition"), "1");
            self.list(&format!("{disk}/{name}"));
        }

        fn mapping(&self, name: &str, uuid: &str, below: &[&str]) {
            self.device(&format!("dm-{name}"), below);
            self.write(&format!("sys/devices/dm-{name}/dm/name"), name);
            self.write(&format!("sys/devices/dm-{name}/dm/uuid"), uuid);
        }
    }

    #[test]
    fn a_device_is_encrypted_only_if_every_path_to_a_disk_is() {
        let machine = Machine::new();
        for (device, expected) in [
            ("dm-luks", DmCrypt),
            ("dm-plain", DmCrypt),
            ("dm-lvm", DmCrypt),
            ("dm-verity-on-luks", DmCrypt),
            ("md0", DmCrypt),
            ("md0p1", DmCrypt),
            ("sda", NotFound),
            ("sda1", NotFound),
            ("dm-half", NotFound),
            ("dm-verity", NotFound),
            ("dm-integrity", NotFound),
            ("dm-helper", NotFound),
            ("loop0", Unknown),
            ("dm-lost", Unknown),
            ("dm-cycle", Unknown),
            ("absent", Unknown),
        ] {
            assert_eq!(of_volume(machine.0.path(), device, ""), expected, "{device}");
        }
    }

    #[test]
    fn an_anonymous_device_is_found_by_the_source_of_its_mount() {
        let machine = Machine::new();
        for device in ["dm-luks", "dm-plain"] {
            machine.link("sys/fs/btrfs/whole/devices", device);
        }
        for device in ["dm-lvm", "sdb"] {
            machine.link("sys/fs/btrfs/half/devices", device);
        }
        for (mount, expected) in [
            ("btrfs /dev/mapper/luks", DmCrypt),
            ("btrfs /dev/dm-plain", DmCrypt),
            ("bcachefs /dev/mapper/luks", DmCrypt),
            ("btrfs /dev/mapper/lvm", NotFound),
            ("btrfs /dev/sdb", NotFound),
            ("btrfs /dev/md0", Unknown),
            ("btrfs /dev/mapper/absent", Unknown),
            ("bcachefs /dev/mapper/luks:/dev/sdb", Unknown),
            ("nfs4 nas:/data", Unknown),
            ("overlay overlay", Unknown),
        ] {
            let mounts = format!(
                "410 1 8:0 / / rw - ext4 /dev/sda rw\n41 410 0:35 / /data rw shared:1 - {mount} rw"
            );
            machine.write("proc/self/mountinfo", &mounts);
            assert_eq!(of_volume(machine.0.path(), "0:36", "41"), expected, "{mount}");
        }
    }

    #[test]
    fn a_folder_without_a_block_device_is_unknown() {
        for folder in ["/proc", "/proc/absent"] {
            assert_eq!(Encryption::of(Path::new(folder)), Unknown, "{folder}");
        }
    }
}
