//! The imported results of vulnerability scanners.

use std::collections::BTreeMap;
use std::net::IpAddr;

use wardmesh_common::id::{DeviceId, SiteId};
use wardmesh_common::net::MacAddress;
use wardmesh_common::time::Timestamp;

use super::Kind;
use crate::state::storage::record::{Record, record};

/// A scanner's latest import, under the scanner's name. Every change of its results rewrites it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ScanImport {
    /// The time of the import.
    pub at: Timestamp,
}

record!(ScanImport { at });

impl Kind for ScanImport {
    const NAME: &str = "scan-import";
    const VERSION: u16 = 1;
}

/// One test of a scanner, such as a Nessus plugin, under the key `SCANNER/ID`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ScanCheck {
    /// The scanner's title.
    pub title: String,
    /// Sorted CVE IDs.
    pub cves: Vec<String>,
    /// The CVSS base score in tenths, and the vector, which may be empty.
    pub cvss: Option<(u8, String)>,
    /// The scanner's solution.
    pub remedy: String,
}

record!(ScanCheck { title, cves, cvss, remedy });

impl Kind for ScanCheck {
    const NAME: &str = "scan-check";
    const VERSION: u16 = 1;
}

/// The latest result of one check on one device.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct ScanResult {
    /// The time of the scan.
    pub at: Timestamp,
    /// The scanner logged in, used an agent or proved the flaw.
    pub is_confirmed: bool,
    /// The scanner says that the flaw is gone.
    pub is_fixed: bool,
}

record!(ScanResult { at, is_confirmed, is_fixed });

/// One scanner's results for a device at a site.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ScanHost {
    /// By the ID of the check.
    pub results: BTreeMap<String, ScanResult>,
    /// The time of the latest scan that logged in, ran the scanner's usual checks and was exported whole.
    pub logged_in_at: Option<Timestamp>,
}

/// The login is stored as the result of this check, which no scanner has. Release 0.4.0 skips it, so a rollback loses nothing.
const LOGIN: &str = "@login";

impl Record for ScanHost {
    fn write(&self, out: &mut Vec<u8>) {
        let login =
            self.logged_in_at.map(|at| ScanResult { at, is_confirmed: true, is_fixed: true });
        let mut all = self.results.clone();
        all.extend(login.map(|result| (LOGIN.to_owned(), result)));
        all.write(out);
    }

    fn read(bytes: &mut &[u8]) -> Option<Self> {
        let mut results = BTreeMap::<String, ScanResult>::read(bytes)?;
        let logged_in_at = results.remove(LOGIN).map(|login| login.at);
        Some(Self { results, logged_in_at })
    }
}

impl ScanHost {
    /// The document's key.
    pub fn key(scanner: &str, site: &SiteId, device: DeviceId) -> String {
        format!("{scanner}/{site}/{device}")
    }

    /// The scanner, site and device in a key.
    pub fn parse_key(key: &str) -> Option<(&str, SiteId, DeviceId)> {
        let (scanner, rest) = key.split_once('/')?;
        let (site, device) = rest.split_once('/')?;
        Some((scanner, site.parse().ok()?, device.parse().ok()?))
    }
}

impl Kind for ScanHost {
    const NAME: &str = "scan-host";
    const VERSION: u16 = 1;
}

/// A scanned host that is no known device.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct WaitingHost {
    /// Its address at the time of its results.
    pub ip: Option<IpAddr>,
    /// Its host name, in lower case, or empty.
    pub name: String,
    /// The MAC addresses that no other host of its report had.
    pub macs: Vec<MacAddress>,
    /// The day of the latest import that had it.
    pub imported_on: Timestamp,
    /// Its results.
    pub scan: ScanHost,
}

record!(WaitingHost { ip, name, macs, imported_on, scan });

/// Some of the hosts whose results wait for their devices, under the key `SCANNER/SITE/SHARD`. The site is empty if any may have been scanned.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct WaitingHosts {
    /// Sorted by address, name and MAC addresses.
    pub hosts: Vec<WaitingHost>,
}

record!(WaitingHosts { hosts });

impl Kind for WaitingHosts {
    const NAME: &str = "scan-waiting";
    const VERSION: u16 = 1;
}
