//! The meaning of a row's status.

use wardmesh_files::plain;

use crate::words::is_among;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Status {
    InService,
    /// Away from patients for now.
    OutOfService,
    /// Gone for good.
    Retired,
    /// Not there yet.
    Planned,
}

/// Missing equipment may be in use.
const IN_SERVICE: &str = "active inservice inuse operational installed deployed available working functional \
    ok good online instock missing lost notlocated notfound unabletolocate aktiv inbetrieb";

const OUT_OF_SERVICE: &str = "repair maintenance storage stored oos quarantine defective defekt";

const OUT_OF_SERVICE_STARTS: &str = "outofservice outoforder outofuse notinservice notinuse removedfromservice \
    outfor awayfor sentforrepair inrepair underrepair atrepair awaitingrepair pendingrepair awaitingparts \
    inmaintenance undermaintenance instorage quarantined loanedout inreparatur ausserbetrieb";

const RETIRED_STARTS: &str = "retired disposed decommissioned scrapped sold tradedin donated condemned writtenoff \
    destroyed ausgemustert entsorgt verschrottet";

impl Status {
    pub(super) const ALL: [Self; 4] =
        [Self::InService, Self::OutOfService, Self::Retired, Self::Planned];

    pub(super) const fn as_str(self) -> &'static str {
        match self {
            Self::InService => super::service::IN_SERVICE,
            Self::OutOfService => super::service::OUT_OF_SERVICE,
            Self::Retired => "retired",
            Self::Planned => "planned",
        }
    }

    pub(super) fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|one| plain(one.as_str()) == plain(name))
    }

    /// The meaning of a usual status, such as `3 - Inactive, sold`.
    pub(super) fn of(cell: &str) -> Option<Self> {
        let whole = plain(cell);
        let unnumbered = whole.trim_start_matches(char::is_numeric);
        let reason = unnumbered.trim_start_matches("inactive");
        let absence = reason.trim_start_matches("temporarily");
        let begins = |text: &str, starts: &str| starts.split(' ').any(|one| text.starts_with(one));
        if begins(reason, RETIRED_STARTS) {
            Some(Self::Retired)
        } else if is_among(&whole, "planned proposed onorder ordered") {
            Some(Self::Planned)
        } else if is_among(absence, OUT_OF_SERVICE) || begins(absence, OUT_OF_SERVICE_STARTS) {
            Some(Self::OutOfService)
        } else {
            is_among(unnumbered, IN_SERVICE).then_some(Self::InService)
        }
    }
}
