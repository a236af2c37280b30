//! The name of each detection rule, declared once. Findings and events store and send it as text.

use std::fmt;

/// Calls a macro with the variant and the name of each rule, in alphabetical order.
#[macro_export]
macro_rules! with_rule_names {
    ($then:ident) => {
        $then! {
            AddressConflict "address-conflict",
            AdminTokenUsed "admin-token-used",
            ArpPoisoning "arp-poisoning",
            ArpScan "arp-scan",
            AuditUndelivered "audit-undelivered",
            BackupFailing "backup-failing",
            Beacon "beacon",
            BulkDicomTransfer "bulk-dicom-transfer",
            Campaign "campaign",
            CapacityLow "capacity-low",
            CertificateEnds "certificate-ends",
            ClassChanged "class-changed",
            CleartextCredentials "cleartext-credentials",
            ClinicalDataInClear "clinical-data-in-clear",
            ClockSuspect "clock-suspect",
            ConnectionFlood "connection-flood",
            ConnectorFailing "connector-failing",
            DeviceImpersonation "device-impersonation",
            DevicesSilent "devices-silent",
            DicomHarvesting "dicom-harvesting",
            DicomRefusals "dicom-refusals",
            DicomTitleSweep "dicom-title-sweep",
            DirectoryListing "directory-listing",
            DirectoryReplication "directory-replication",
            DnsTunnel "dns-tunnel",
            FeedsFailing "feeds-failing",
            FhirHarvesting "fhir-harvesting",
            FirstAccess "first-access",
            FirstWrite "first-write",
            GroupTokenExpires "group-token-expires",
            HardCodedPeer "hard-coded-peer",
            HistoryIncomplete "history-incomplete",
            HistoryLagging "history-lagging",
            Hl7Impersonation "hl7-impersonation",
            HostScan "host-scan",
            IdentityConcurrent "identity-concurrent",
            IdentityMoved "identity-moved",
            IdentityVendorDuplicate "identity-vendor-duplicate",
            InboundAccess "inbound-access",
            Incident "incident",
            IndicatorSeen "indicator-seen",
            InventoryFull "inventory-full",
            LegacyProtocol "legacy-protocol",
            MassFileChange "mass-file-change",
            MedicalDevicePolled "medical-device-polled",
            NameSpoofing "name-spoofing",
            NewDevice "new-device",
            NewModel "new-model",
            NewOutsidePeer "new-outside-peer",
            NewService "new-service",
            NewSitePeer "new-site-peer",
            NewTlsClient "new-tls-client",
            NodeDiskFull "node-disk-full",
            OtherDnsServers "other-dns-servers",
            PasswordAttack "password-attack",
            PolicyDrift "policy-drift",
            PolicyInterruption "policy-interruption",
            PolicyRetirement "policy-retirement",
            PolicyViolated "policy-violated",
            PortScan "port-scan",
            PumpServerChanged "pump-server-changed",
            RecoveryFileAccess "recovery-file-access",
            RemoteAdministration "remote-administration",
            RemoteControlTool "remote-control-tool",
            RetiredDevice "retired-device",
            RiskyHabits "risky-habits",
            SecondDhcpServer "second-dhcp-server",
            SecondRouter "second-router",
            SensorBlind "sensor-blind",
            SensorCloned "sensor-cloned",
            SensorDiskFull "sensor-disk-full",
            SensorForked "sensor-forked",
            SensorSilent "sensor-silent",
            SignInThrottled "sign-in-throttled",
            SignInWrongCodes "sign-in-wrong-codes",
            SinkFailing "sink-failing",
            SiteBlind "site-blind",
            SuricataAlert "suricata-alert",
            TicketHarvesting "ticket-harvesting",
            TokenReused "token-reused",
            UnapprovedRemoteAccess "unapproved-remote-access",
            UnlikeItsKind "unlike-its-kind",
            UnusualOutboundVolume "unusual-outbound-volume",
            UnusualTransfer "unusual-transfer",
            UnusualUpload "unusual-upload",
        }
    };
}

macro_rules! declare {
    ($($variant:ident $name:literal,)*) => {
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum RuleName {
            $($variant,)*
        }

        impl RuleName {
            pub const ALL: &[Self] = &[$(Self::$variant,)*];

            pub const fn as_str(self) -> &'static str {
                match self {
                    $(Self::$variant => $name,)*
                }
            }

            /// `None` for a name that this release lacks, as a newer node may send.
            pub fn find(name: &str) -> Option<Self> {
                match name {
                    $($name => Some(Self::$variant),)*
                    _ => None,
                }
            }
        }
    };
}

with_rule_names!(declare);

impl RuleName {
    /// Whether its findings consist of other findings.
    pub const fn has_parts(self) -> bool {
        matches!(self, Self::Campaign | Self::Incident)
    }
}

impl fmt::Display for RuleName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.as_str())
    }
}

impl PartialEq<RuleName> for str {
    fn eq(&self, rule: &RuleName) -> bool {
        self == rule.as_str()
    }
}

impl PartialEq<RuleName> for &str {
    fn eq(&self, rule: &RuleName) -> bool {
        *self == rule.as_str()
    }
}

impl PartialEq<RuleName> for String {
    fn eq(&self, rule: &RuleName) -> bool {
        self == rule.as_str()
    }
}

impl PartialEq<RuleName> for serde_json::Value {
    fn eq(&self, rule: &RuleName) -> bool {
        self == rule.as_str()
    }
}

#[cfg(test)]
mod tests {
    use super::RuleName;

    #[test]
    fn each_name_is_found_and_sorts_like_its_text() {
        assert!(RuleName::ALL.is_sorted_by(|one, next| one.as_str() < next.as_str()));
        assert!(RuleName::ALL.iter().all(|rule| RuleName::find(rule.as_str()) == Some(*rule)));
        assert_eq!(RuleName::find("hots-scan"), None);
    }
}
