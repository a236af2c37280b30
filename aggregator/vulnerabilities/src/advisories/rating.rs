//! The qualitative ratings of CVSS, for sources that give no score.

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rating {
    Low,
    Medium,
    High,
    Critical,
}

impl Rating {
    pub const ALL: [(Self, &str); 4] = [
        (Self::Low, "low"),
        (Self::Medium, "medium"),
        (Self::High, "high"),
        (Self::Critical, "critical"),
    ];

    pub fn named(word: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|one| one.1 == word).map(|one| one.0)
    }

    /// The lowest score of the rating, in tenths.
    pub(crate) const fn least_score(self) -> u8 {
        match self {
            Self::Low => 1,
            Self::Medium => 40,
            Self::High => 70,
            Self::Critical => 90,
        }
    }
}
