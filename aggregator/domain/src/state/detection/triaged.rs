//! The detail of a triage's audit entry, such as `status=ack, assignee=night shift`.

use std::fmt;

use super::findings::Status;
use super::handling::Verdict;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Triaged<'a> {
    pub status: Option<Status>,
    /// It has an entry of its own.
    pub verdict: Option<Verdict>,
    /// Empty for nobody.
    pub assignee: Option<&'a str>,
}

impl fmt::Display for Triaged<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let parts = [
            self.status.map(|status| format!("status={status}")),
            self.verdict.map(|verdict| format!("verdict={verdict}")),
            self.assignee.map(|name| format!("assignee={name}")),
        ];
        f.write_str(&Vec::from_iter(parts.into_iter().flatten()).join(", "))
    }
}

impl<'a> Triaged<'a> {
    /// The one reader of the stored text.
    pub fn read(detail: &'a str) -> Self {
        let assignment = detail.split_once("assignee=");
        let rest = assignment.map_or(detail, |(rest, _)| rest.trim_end_matches(", "));
        let status = rest.strip_prefix("status=");
        let verdict = rest.strip_prefix("verdict=");
        Self {
            status: Status::ALL.iter().copied().find(|one| Some(one.as_str()) == status),
            verdict: Verdict::ALL.iter().copied().find(|one| Some(one.as_str()) == verdict),
            assignee: assignment.map(|(_, name)| name),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_triage_is_read_back() {
        let mut all = Vec::from_iter(
            Verdict::ALL.iter().map(|one| Triaged { verdict: Some(*one), ..Triaged::default() }),
        );
        for status in Status::ALL.iter().copied().map(Some).chain([None]) {
            let assignees = [None, Some(""), Some("desk, status=open")];
            all.extend(assignees.map(|assignee| Triaged { status, verdict: None, assignee }));
        }
        for triaged in all {
            assert_eq!(Triaged::read(&triaged.to_string()), triaged);
        }
    }
}
