//! Changes to a server's files: many at once, or the first on a protected host's share.

use super::acts::{Object, SHARE, SMB, Topic};
use super::case::Case;
use super::concerns::{
    CLIENT_WRITE, CONVERTING, Concern, DELETING, FILE_CHANGES, FILE_CHANGES_MIN, FIRST_WRITE,
    INSTALLING, MEDICAL_WRITE, MOVING, REWRITING, REWRITTEN_MIN, SCRIPT_WRITE,
};
use super::history::Use;
use super::lateral::gravest;
use super::roles::Role;
use super::statements::Statement;

/// An editor renames or deletes up to this many files each time that it saves one.
const REMOVALS_PER_SAVE: u64 = 3;

/// A host's recent changes on one server.
#[derive(Clone, Copy)]
struct Changes {
    written: u64,
    removed: u64,
    /// Files written and removed on the same share. Ransomware renames each file, or deletes the original.
    rewritten: u64,
    /// Written files in a known format.
    documents: u64,
    has_used_admin_share: bool,
}

/// The row, words and ATT&CK technique of one kind of changes.
struct Kind {
    concern: &'static Concern,
    did: &'static str,
    technique: &'static str,
}

impl Changes {
    fn kind(self) -> Kind {
        let of = |concern: &'static Concern| Kind {
            concern,
            did: concern.action,
            technique: "T1565.001",
        };
        let unreadable = self.written.saturating_sub(self.documents);
        match self.rewritten >= REWRITTEN_MIN {
            true if unreadable >= REWRITTEN_MIN.min(self.documents) => {
                Kind { technique: "T1486", ..of(&REWRITING) }
            }
            true => of(&CONVERTING),
            false if self.is_move() => of(&MOVING),
            false if self.removed > self.written => Kind {
                concern: &FILE_CHANGES,
                did: "renamed or deleted many files on",
                technique: "T1485",
            },
            false if self.has_used_admin_share => {
                Kind { did: "wrote many files on", ..of(&INSTALLING) }
            }
            false => Kind { did: "wrote many files on", ..of(&FILE_CHANGES) },
        }
    }

    /// Whether little is left beside the files that were written to one share and removed from another.
    fn is_move(self) -> bool {
        let moved = self.written.min(self.removed) - self.rewritten;
        let [written_min, removed_min] = FILE_CHANGES_MIN;
        self.written - moved < written_min && self.removed - moved < removed_min
    }
}

impl Case<'_> {
    /// Changes whose share is unknown count as those of one share.
    fn changes(&self, server: &Object<'static>, used: &Use) -> Changes {
        let [written, removed] = used.amount(self.since);
        let mut unknown = [written, removed];
        let mut rewritten = 0;
        let shares = self.history.uses.range(Topic::Writes(0)..=Topic::Writes(u16::MAX));
        for share in shares.filter_map(|(_, uses)| uses.get(server)) {
            let own = share.amount(self.since);
            rewritten += own[0].min(own[1]);
            unknown = [0, 1].map(|at| unknown[at].saturating_sub(own[at]));
        }
        let rewritten = (rewritten + unknown[0].min(unknown[1])).min(written.min(removed));
        let documents =
            self.history.get(Topic::Documents, server).map_or(0, |one| one.amount(self.since)[0]);
        let has_used_admin_share = self.history.has_recent(SHARE, server);
        Changes { written, removed, rewritten, documents, has_used_admin_share }
    }

    pub(super) fn file_changes(&self) -> Vec<Statement> {
        let verdicts = self.weigh_recent(
            |topic| topic == Topic::Files,
            |_, server, used| Some(self.changes(server, used).kind().concern),
        );
        let statements = verdicts.into_iter().filter_map(|verdict| {
            let Kind { did, technique, .. } =
                self.changes(verdict.deed.object, verdict.deed.used).kind();
            self.on_server(&verdict, did, technique)
        });
        statements.collect()
    }

    fn write_concern(&self, server: &Object<'static>, used: &Use) -> Option<&'static Concern> {
        let is_client = self.usually(SMB, server);
        match self.responder(used)?.1 {
            // `remote-administration` weighs these.
            _ if self.history.has_recent(SHARE, server) => None,
            Role::DomainController if self.role == Role::DomainController => None,
            Role::DomainController => Some(&SCRIPT_WRITE),
            role if !role.is_protected() => None,
            Role::FileServer if is_client => Some(&CLIENT_WRITE),
            _ if used.recent.peer_bytes > used.recent.bytes.max(1) * REMOVALS_PER_SAVE => {
                Some(&DELETING)
            }
            Role::FileServer if self.role == Role::Office => Some(&CLIENT_WRITE),
            role if role.is_medical() => Some(&MEDICAL_WRITE),
            _ => Some(&FIRST_WRITE),
        }
    }

    /// One statement for each server, unless another is as grave.
    pub(super) fn first_writes(&self, others: &[Statement]) -> Vec<Statement> {
        let verdicts = self.weigh_recent(
            |topic| matches!(topic, Topic::Writes(_)) && self.period.knows_shares(self.now),
            |_, server, used| self.write_concern(server, used),
        );
        let mut verdicts = verdicts;
        verdicts.sort_by_key(|one| one.deed.object);
        let by_server = verdicts.chunk_by(|one, next| one.deed.object == next.deed.object);
        let uncovered = by_server
            .filter_map(gravest)
            .filter(|one| !others.iter().any(|other| other.covers(one)));
        let statements = uncovered.filter_map(|verdict| {
            let (_, role) = self.responder(verdict.deed.used)?;
            let technique = if role == Role::DomainController { "T1484.001" } else { "T1080" };
            self.on_server(verdict, "changed files for the first time on a share of", technique)
        });
        statements.collect()
    }
}
