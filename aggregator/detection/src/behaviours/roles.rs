//! A host's role, which tells kinds of target apart and says whether care depends on it.

use wardmesh_common::net::Transport;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::inventory::profile::Category;
use wardmesh_inventory::host_kinds::{is_a, is_care_device, is_care_host, is_office_host};

/// ESXi, Hyper-V's console, Proxmox VE and libvirt.
const HYPERVISOR_PORTS: [u16; 4] = [902, 2_179, 8_006, 16_509];

/// Storage Protect, Proxmox Backup Server, Bacula's director and storage, and Veeam.
const BACKUP_PORTS: [u16; 7] = [1_500, 8_007, 9_101, 9_103, 9_392, 9_401, 10_006];

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Role {
    MedicalDevice,
    ClinicalSystem,
    DomainController,
    Hypervisor,
    BackupServer,
    FileServer,
    /// Network and building equipment.
    Equipment,
    /// A host of unknown use that only a few others administer. It may be any of the above.
    ManagedServer,
    /// A person's computer or phone, or a printer.
    Office,
    Other,
}

impl Role {
    /// The role that a device's class, which people can set, or its own services show.
    pub(super) fn of(device: &Device) -> Self {
        let class = device.value(Field::Class).unwrap_or_default();
        let serves = |ports: &[u16]| {
            let own =
                device.services.iter().filter(|one| one.serves && one.transport == Transport::Tcp);
            own.filter_map(|one| one.port).any(|port| ports.contains(&port))
        };
        let leases = || {
            device.services.iter().any(|one| !one.serves && one.protocol.as_deref() == Some("dhcp"))
        };
        let is_esxi =
            || device.value(Field::Platform).is_some_and(|name| name.starts_with("VMware ESXi"));
        match (device.category(), class) {
            _ if is_care_device(device) && class != "central-station" => Self::MedicalDevice,
            _ if device.is_presumed_equipment() => Self::MedicalDevice,
            _ if is_care_host(device) => Self::ClinicalSystem,
            (_, "domain-controller") => Self::DomainController,
            (_, "hypervisor") => Self::Hypervisor,
            (_, "backup-server") => Self::BackupServer,
            (_, "file-server" | "storage") => Self::FileServer,
            (Some(Category::Network | Category::Building), _) | (_, "management-controller") => {
                Self::Equipment
            }
            _ if is_office_host(device) => Self::Office,
            _ if serves(&HYPERVISOR_PORTS) || is_esxi() => Self::Hypervisor,
            _ if serves(&BACKUP_PORTS) => Self::BackupServer,
            _ if leases() && !is_a(device, "server") => Self::Office,
            _ => Self::Other,
        }
    }

    pub(super) const fn is_medical(self) -> bool {
        matches!(self, Self::MedicalDevice | Self::ClinicalSystem)
    }

    pub(super) const fn is_protected(self) -> bool {
        !matches!(self, Self::Office | Self::Other)
    }

    /// The kind of target. Whether anybody administers a host does not make it another kind.
    pub(super) const fn kind(self) -> Self {
        if matches!(self, Self::ManagedServer) { Self::Other } else { self }
    }
}
