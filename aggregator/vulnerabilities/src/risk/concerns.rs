//! Finds what adds to a device's risk, and rates each concern from 0 to 1.

use std::fmt;

use wardmesh_common::net::Transport;
use wardmesh_domain::correlate::Severity;
use wardmesh_domain::state::detection::findings::Finding;
use wardmesh_domain::state::inventory::devices::{Device, ServiceSeen};
use wardmesh_domain::state::inventory::profile::Category;
use wardmesh_domain::state::resources::weights::Factor;

use super::Weights;
use super::end_of_life::EndOfLife;
use crate::advisories::letter;
use crate::exposures::{CVSS_DEFAULT, Rated, Reach, Standing};

/// A finding that is neither resolved nor suppressed.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct OpenFinding {
    pub rule: String,
    pub severity: Severity,
}

impl OpenFinding {
    pub fn of(finding: &Finding) -> Self {
        Self { rule: finding.rule.clone(), severity: finding.severity }
    }
}

#[derive(Clone, Copy)]
pub(super) struct Concern<'a> {
    pub(super) cause: Cause<'a>,
    /// Before any mitigation.
    pub(super) strength: f64,
}

#[derive(Clone, Copy)]
pub(super) enum Cause<'a> {
    /// One exposure, or the strongest of a software with many.
    Exposure(Rated<'a>, Reach),
    Finding(&'a OpenFinding),
    /// An operating system that has lost support.
    EndOfLife(&'a str, EndOfLife),
    /// A model that has lost support.
    Unsupported(&'a str, EndOfLife),
    /// A protocol that should not be in use.
    Legacy(&'static str),
    /// A protocol that the device needs, without encryption.
    Cleartext(&'static str),
    Inbound,
    Outbound {
        is_expected: bool,
    },
}

impl<'a> Concern<'a> {
    pub(super) fn exposure(rated: Rated<'a>, reach: Reach, weights: &Weights) -> Option<Self> {
        let (hit, is_mitigated) = (rated.hit, rated.standing == Standing::Mitigated);
        let certainty = match if is_mitigated { hit.standing } else { rated.standing } {
            Standing::Affected => 1.0,
            Standing::Likely => 0.7,
            Standing::Unknown => 0.3,
            _ => return None,
        };
        let severity = f64::from(hit.cvss.unwrap_or(CVSS_DEFAULT).min(100)) / 100.0;
        let kev = if hit.is_exploited { weights.fraction(Factor::Kev) } else { 0.0 };
        let epss = f64::from(hit.likelihood.unwrap_or(0)) / 1e6 * weights.fraction(Factor::Epss);
        let strength = reach.scale(certainty * severity * (1.0 + kev.max(epss)) / 2.0);
        Some(Self { cause: Cause::Exposure(rated, reach), strength })
    }

    /// Whether both stand for the same software with many CVEs, and both or neither is mitigated.
    pub(super) fn repeats(&self, other: &Self) -> bool {
        let (Cause::Exposure(a, _), Cause::Exposure(b, _)) = (self.cause, other.cause) else {
            return false;
        };
        a.part.is_folded
            && std::ptr::eq(a.part, b.part)
            && self.is_mitigated() == other.is_mitigated()
    }

    pub(super) const fn finding(finding: &'a OpenFinding) -> Self {
        let strength = match finding.severity {
            Severity::Critical => 1.0,
            Severity::High => 0.7,
            Severity::Medium => 0.3,
            Severity::Low => 0.1,
            Severity::Informational => 0.0,
        };
        Self { cause: Cause::Finding(finding), strength }
    }

    pub(super) fn internet(device: &Device) -> Option<Self> {
        let serves =
            device.services.iter().filter(|one| one.outside).map(|one| one.serves).max()?;
        let is_expected = matches!(
            device.category(),
            Some(Category::It | Category::Network | Category::Personal)
        );
        Some(match serves {
            true => Self { cause: Cause::Inbound, strength: 1.0 },
            false => Self {
                cause: Cause::Outbound { is_expected },
                strength: if is_expected { 0.2 } else { 0.6 },
            },
        })
    }

    /// One concern for each cleartext or legacy protocol.
    pub(super) fn services(device: &Device) -> impl Iterator<Item = Self> {
        let facts = device.believed_facts();
        let versions = facts.filter_map(|fact| legacy_version(fact.key(), fact.value()));
        let legacy = device.services.iter().filter_map(legacy_service).chain(versions);
        let cleartext = device.services.iter().filter_map(cleartext_service);
        let mut found: Vec<_> = legacy
            .map(|(name, strength)| (name, Self { cause: Cause::Legacy(name), strength }))
            .chain(
                cleartext.map(|name| (name, Self { cause: Cause::Cleartext(name), strength: 0.3 })),
            )
            .collect();
        found.sort_by_key(|(name, _)| *name);
        found.dedup_by_key(|(name, _)| *name);
        found.into_iter().map(|(_, concern)| concern)
    }

    pub(super) const fn factor(&self) -> Factor {
        match self.cause {
            Cause::Exposure(..) => Factor::Exposures,
            Cause::Finding(_) => Factor::Findings,
            Cause::EndOfLife(..) | Cause::Unsupported(..) => Factor::EndOfLife,
            Cause::Legacy(_) | Cause::Cleartext(_) => Factor::Services,
            Cause::Inbound | Cause::Outbound { .. } => Factor::Internet,
        }
    }

    pub(super) const fn flaw(&self) -> Option<Rated<'a>> {
        match self.cause {
            Cause::Exposure(rated, _) => Some(rated),
            _ => None,
        }
    }

    pub(super) const fn is_mitigated(&self) -> bool {
        matches!(self.cause, Cause::Exposure(Rated { standing: Standing::Mitigated, .. }, _))
    }
}

fn legacy_service(service: &ServiceSeen) -> Option<(&'static str, f64)> {
    // A port alone counts only for a server: a client may merely have tried it.
    let served = service.port.filter(|_| service.serves).map(|port| (service.transport, port));
    Some(match (service.protocol.as_deref(), served) {
        (Some("telnet"), _) | (None, Some((Transport::Tcp, 23))) => ("Telnet", 1.0),
        (Some("ftp"), _) | (None, Some((Transport::Tcp, 21))) => ("FTP", 0.7),
        (None, Some((Transport::Tcp, 512 | 513))) => ("rexec or rlogin", 1.0),
        (None, Some((Transport::Udp, 69))) => ("TFTP", 0.5),
        _ => return None,
    })
}

fn legacy_version(key: &str, value: &str) -> Option<(&'static str, f64)> {
    Some(match (key, value) {
        ("smb.dialect", "1" | "NT LM 0.12") => ("SMBv1", 1.0),
        ("ntlm.version", "1") => ("NTLMv1", 0.7),
        ("ssh.version", "1.3" | "1.5") => ("SSHv1", 0.7),
        ("rdp.security", "rdp") => ("RDP without TLS", 0.7),
        ("snmp.version", "1" | "2c") => ("SNMPv1/v2c", 0.5),
        _ => return None,
    })
}

fn cleartext_service(service: &ServiceSeen) -> Option<&'static str> {
    Some(match service.protocol.as_deref()? {
        "astm" => "ASTM",
        "dicom" => "DICOM",
        "hl7" => "HL7",
        "http" if service.serves => "HTTP",
        "modbus" => "Modbus",
        "mqtt" => "MQTT",
        "poct1a" => "POCT1-A",
        _ => return None,
    })
}

impl fmt::Display for Cause<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Exposure(rated, reach) => {
                if rated.part.is_folded && rated.standing != Standing::Mitigated {
                    let (all, exploited) = rated.part.counts();
                    write!(
                        f,
                        "{}: {all} CVEs, {exploited} known exploited, led by ",
                        rated.part.label()
                    )?;
                }
                write!(f, "{} ({}", rated.advisory.notice.id, rated.standing.as_str())?;
                // A letter gives only a rating.
                if let Some(cvss) = rated.hit.cvss
                    && !rated.advisory.notice.id.starts_with(letter::PREFIX)
                {
                    write!(f, ", CVSS {}.{}", cvss / 10, cvss % 10)?;
                }
                if let Some(cve) = rated.exploited_cve() {
                    write!(f, ", KEV: {cve} is known exploited")?;
                }
                if let Some(likelihood) = rated.hit.likelihood {
                    write!(f, ", EPSS {:.1}%", f64::from(likelihood) / 1e4)?;
                }
                if reach.changes_risk() {
                    write!(f, ", {}", reach.in_words())?;
                }
                f.write_str(")")
            }
            Self::Finding(OpenFinding { rule, severity }) => {
                write!(f, "open {rule} finding ({})", severity.as_str())
            }
            Self::EndOfLife(os, end) => write!(f, "{os} reached end of life {end}"),
            Self::Unsupported(model, end) => {
                write!(f, "{model} lost its vendor's support {end}")
            }
            Self::Legacy(name) => write!(f, "legacy {name}"),
            Self::Cleartext(name) => write!(f, "cleartext {name}"),
            Self::Inbound => f.write_str("accepts connections from the internet"),
            Self::Outbound { .. } => f.write_str("contacts the internet"),
        }
    }
}
