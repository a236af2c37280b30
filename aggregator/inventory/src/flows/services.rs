//! Summarises the services of many rows.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

use wardmesh_common::net::Transport;
use wardmesh_store::rollups::Row;

/// Services that a summary names.
const NAMED_MAX: usize = 10;

/// The protocols that carry patient data without encryption.
pub const CLINICAL: [&str; 10] = [
    "alaris",
    "astm",
    "carescape",
    "dicom",
    "dicomweb",
    "fhir",
    "hl7",
    "intellivue",
    "medibus",
    "poct1a",
];

type Service = (Transport, Option<u16>);

/// The bytes and the protocol of each service.
#[derive(Clone, Debug, Default)]
pub struct Services(BTreeMap<Service, (u64, Option<Arc<str>>)>);

/// Whether a row is a sensor's report that a host used an admin share or controlled services.
pub fn is_smb_administration(row: &Row) -> bool {
    matches!(row.behaviour(), Some("admin-share" | "service-control"))
}

/// RPC's endpoint mapper, NetBIOS sessions and SMB.
const fn is_windows_port(port: Option<u16>) -> bool {
    matches!(port, Some(135 | 139 | 445))
}

/// Whether a flow can carry an admin share or service control.
pub(super) fn is_windows_transport(row: &Row) -> bool {
    row.transport == Transport::Tcp && is_windows_port(row.port) && row.is_answered()
}

impl Services {
    pub fn add(&mut self, row: &Row) {
        let (bytes, protocol) = self.0.entry((row.transport, row.port)).or_default();
        *bytes = bytes.saturating_add(row.counts.total_bytes());
        if row.protocol > *protocol {
            protocol.clone_from(&row.protocol);
        }
    }

    pub fn count(&self) -> usize {
        self.0.len()
    }

    /// The busiest services, such as `dicom tcp/104`.
    pub fn names(&self) -> Vec<String> {
        self.names_where(|_, _| true)
    }

    /// Those whose protocol carries patient data without encryption.
    pub fn patient_data_in_clear(&self) -> Vec<String> {
        self.names_where(|_, protocol| CLINICAL.contains(&protocol))
    }

    /// Those that are TLS on a port of DICOM or HL7. Patient data in other TLS cannot be told from the rest.
    pub fn encrypted_patient_data(&self) -> Vec<String> {
        self.names_where(|port, protocol| {
            protocol == "tls" && matches!(port, Some(104 | 2_575 | 2_762 | 11_112))
        })
    }

    /// Those with which a host is controlled from another. Only a sensor's report tells that of SMB and RPC.
    pub fn administration(&self, with_smb: bool) -> Vec<String> {
        self.names_where(|port, protocol| {
            with_smb && is_windows_port(port)
                || matches!(protocol, "rdp" | "vnc" | "ssh" | "telnet")
                || matches!(port, Some(22 | 23 | 3_389 | 5_900 | 5_985 | 5_986))
        })
    }

    /// `is_wanted` gets the TCP port and the protocol.
    fn names_where(&self, is_wanted: impl Fn(Option<u16>, &str) -> bool) -> Vec<String> {
        let mut all: Vec<_> = self.0.iter().collect();
        all.retain(|((transport, port), (_, protocol))| {
            is_wanted(
                port.filter(|_| *transport == Transport::Tcp),
                protocol.as_deref().unwrap_or_default(),
            )
        });
        all.sort_by_key(|(_, (bytes, _))| Reverse(*bytes));
        let named = all.into_iter().take(NAMED_MAX).map(|((transport, port), (_, protocol))| {
            let protocol =
                protocol.as_ref().map(|protocol| format!("{protocol} ")).unwrap_or_default();
            format!(
                "{protocol}{transport}{}",
                port.map(|port| format!("/{port}")).unwrap_or_default()
            )
        });
        named.collect()
    }
}
