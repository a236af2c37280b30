//! The document table through its typed interface.

#![allow(clippy::unwrap_used)]

use std::collections::BTreeMap;
use std::time::Duration;

use super::*;
use crate::state::Stored;
use crate::state::intents::Intent;
use crate::state::inventory::annotations::{DeviceNote, Values};
use crate::state::inventory::evidence::Field;
use crate::state::receipt::Receipt;
use crate::state::resources::credentials::Role;
use crate::state::resources::documents::{
    ABSENT, BODY_BYTES_MAX, BYTES_MAX, Batch, CHANGES_MAX, DOCUMENTS_MAX, DOCUMENTS_OF_KIND_MAX,
    NAME_BYTES_MAX,
};
use crate::state::resources::segmentation::{Approval, Simulation};
use crate::state::testkit::{Dice, Fleet, tenant};

/// Version 1 had no `port`.
#[derive(Debug, PartialEq)]
struct Login {
    password: Secret,
    port: u16,
}

record!(Login { password, port });

impl Kind for Login {
    const NAME: &str = "login";
    const VERSION: u16 = 2;

    fn migrate(version: u16, body: &mut &[u8]) -> Option<Self> {
        (version == 1).then_some(Self { password: Secret::read(body)?, port: 22 })
    }
}

fn login(port: u16) -> Login {
    Login { password: Secret::new("hunter2".to_owned()), port }
}

fn sites(names: &[&str]) -> Vec<SiteId> {
    names.iter().map(|name| name.parse().unwrap()).collect()
}

fn put(key: &str, port: u16) -> Change {
    Change::put(key, Vec::new(), &login(port))
}

fn raw(kind: &str, key: &str, version: u16, body: Vec<u8>) -> Change {
    let content = Content { sites: Vec::new(), expires_at: None, version, body };
    Change { kind: kind.into(), key: key.into(), expected: None, content: Some(content) }
}

fn write(fleet: &mut Fleet, changes: impl IntoIterator<Item = Change>) -> Receipt {
    let changes = changes.into_iter().collect();
    fleet.decide(Intent::WriteDocuments(Batch::new(None, changes)))
}

fn ports(fleet: &Fleet) -> Vec<(String, u16)> {
    let tenant = tenant();
    let all = fleet.state.documents(&tenant, Login::NAME).map(|row| decode::<Login>(row).unwrap());
    all.map(|one| (one.row.key.clone(), one.value.port)).collect()
}

#[test]
fn a_batch_is_applied_whole_or_not_at_all() {
    let mut fleet = Fleet::at(&[]);
    let Receipt::Updated { revision } =
        write(&mut fleet, [put("a", 1).expecting(ABSENT), put("b", 2)])
    else {
        unreachable!()
    };
    for (last, refusal) in [
        (put("a", 3).expecting(ABSENT), Receipt::Stale { revision }),
        (put("c", 3).expecting(revision), Receipt::Stale { revision: ABSENT }),
        (Change::delete::<Login>("c"), Receipt::NotFound),
        (Change::put("c", sites(&["nowhere"]), &login(3)), Receipt::NotFound),
    ] {
        assert_eq!(write(&mut fleet, [Change::delete::<Login>("b"), last]), refusal);
        assert_eq!(ports(&fleet), [("a".into(), 1), ("b".into(), 2)]);
    }
    write(&mut fleet, [put("a", 3).expecting(revision), Change::delete::<Login>("b")]);
    fleet.restart();
    assert_eq!(ports(&fleet), [("a".into(), 3)]);
    write(&mut fleet, [put("b", 4)]);
    assert!(matches!(write(&mut fleet, [put("b", 5).expecting(revision)]), Receipt::Stale { .. }));
}

#[test]
fn an_author_changes_only_documents_within_its_sites() {
    let mut fleet = Fleet::at(&["north", "south"]);
    let at = |key, names: &[&str]| Change::put(key, sites(names), &login(1));
    write(&mut fleet, [at("all", &[]), at("both", &["north", "south"]), at("own", &["north"])]);
    for (change, is_allowed) in [
        (at("own", &["north"]), true),
        (at("new", &["north"]), true),
        (at("own", &["south"]), false),
        (at("own", &[]), false),
        (at("both", &["north"]), false),
        (at("all", &["north"]).expecting(ABSENT), false),
        (Change::delete::<Login>("both"), false),
    ] {
        let batch = Batch::new(Some(sites(&["north"])), vec![change.clone()]);
        let receipt = fleet.decide(Intent::WriteDocuments(batch));
        assert_eq!(receipt != Receipt::NotFound, is_allowed, "{change:?}: {receipt:?}");
    }
}

#[test]
fn an_expired_document_is_absent_and_makes_room() {
    let mut fleet = Fleet::at(&[]);
    let (now, keys) = (fleet.state.at(), || (0..DOCUMENTS_OF_KIND_MAX).map(|key| key.to_string()));
    write(&mut fleet, keys().map(|key| put(&key, 1).expiring(now)));
    assert_eq!(ports(&fleet), []);
    let later = now.plus(Duration::from_hours(1));
    write(&mut fleet, [put("0", 2).expecting(ABSENT), put("new", 3).expiring(later)]);
    assert_eq!(ports(&fleet), [("0".into(), 2), ("new".into(), 3)]);
    assert_eq!(<Document as crate::state::Stored>::all(&fleet.state).count(), 2);
}

#[test]
fn each_limit_refuses_the_batch_and_is_named() {
    let many = |kind: &str, count: usize, bytes: usize| -> Vec<_> {
        (0..count).map(|key| raw(kind, &key.to_string(), 1, vec![0; bytes])).collect()
    };
    for (changes, named) in [
        (Vec::new(), "1 to 1024 changes"),
        (many("a", CHANGES_MAX + 1, 0), "1 to 1024 changes"),
        (vec![put(&"k".repeat(NAME_BYTES_MAX + 1), 1)], "1 to 256 bytes"),
        (vec![put("two\nlines", 1)], "one line"),
        (vec![put("a", 1), put("a", 2)], "twice"),
        (many("a", 1, BODY_BYTES_MAX + 1), "the limit is 1048576"),
        (many("a", 9, 0), "8 documents of kind a"),
        ([many("a", 8, 0), many("b", 8, 0), many("c", 1, 0)].concat(), "16 documents"),
        (many("a", 5, BODY_BYTES_MAX), "4194304 bytes"),
    ] {
        let mut fleet = Fleet::at(&[]);
        let receipt = write(&mut fleet, changes);
        assert!(matches!(&receipt, Receipt::Refused(why) if why.contains(named)), "{receipt:?}");
        assert_eq!(<Document as crate::state::Stored>::all(&fleet.state).count(), 0);
    }
}

#[test]
fn a_secret_reaches_no_audit_entry_or_debug_text() {
    let mut fleet = Fleet::at(&[]);
    write(&mut fleet, [put("switch", 1)]);
    let tenant = tenant();
    let entry = fleet.state.audit_entries(&tenant, None).next().unwrap();
    assert_eq!(
        [&entry.what, &entry.about, &entry.detail],
        ["document", "login", "1 in all: put login/switch"]
    );
    let typed = decode::<Login>(fleet.state.document(&tenant, "login", "switch").unwrap()).unwrap();
    assert_eq!(typed.value.password.expose(), "hunter2");
    let text = format!("{typed:?}");
    assert!(!text.contains("hunter2") && !text.contains("104, 117"), "{text}");
}

#[test]
fn earlier_versions_are_migrated_and_later_ones_reported() {
    let (mut fleet, old) = (Fleet::at(&[]), b"\x07\0\0\0hunter2".to_vec());
    for (version, expected) in [
        (1, Ok(login(22))),
        (2, Err(Unreadable::Malformed { kind: "login", key: "a".into() })),
        (3, Err(Unreadable::Newer { kind: "login", key: "a".into(), version: 3 })),
    ] {
        write(&mut fleet, [raw("login", "a", version, old.clone())]);
        let row = fleet.state.document(&tenant(), "login", "a").unwrap();
        assert_eq!(decode::<Login>(row).map(|one| one.value), expected);
    }
}

#[test]
fn documents_need_apply_version_4() {
    let mut fleet = Fleet::of_version(3, &[]);
    let refusal = write(&mut fleet, [put("a", 1)]);
    assert!(matches!(&refusal, Receipt::Refused(why) if why.contains("needs apply version 4")));
    fleet.decide(Intent::Upgrade(4));
    assert!(matches!(write(&mut fleet, [put("a", 1)]), Receipt::Updated { .. }));
}

/// Add a sample for each new kind and version.
#[test]
fn kinds_keep_their_encoding() {
    let backup = LatestBackup { at: Timestamp::from_nanos(1), bytes: 2, index: 3 };
    let answers = NeedAnswers {
        revision: 1,
        answers: [("a".to_owned(), ("b".to_owned(), "c".to_owned()))].into(),
    };
    let (at, text) = (Timestamp::from_nanos(1), str::to_owned);
    let cvss = Some((75, text("c")));
    let check = ScanCheck { title: text("a"), cves: vec![text("b")], cvss, remedy: text("d") };
    let result = ScanResult { at, is_confirmed: true, is_fixed: false };
    let service = ServiceStatement { at, reason: Some(text("a")), from: None, until: Some(at) };
    let details = EntryDetails { host_name: text("b"), service: Some(service.clone()) };
    let support =
        ModelSupport { vendor: text("a"), model: text("b"), ends_at: at, source: text("c") };
    let person = Person {
        name: text("a"),
        address: text("b"),
        roles: vec![Role::Admin],
        sites: Some(sites(&["c"])),
        teams: vec![text("d")],
        is_disabled: false,
        generation: 1,
    };
    let secret = |own| Secret::new(text(own));
    let account = Account {
        step: 1,
        recovery_codes: vec![secret("d")],
        ..Account::new(text("a"), secret("b"), secret("c"), text("e"))
    };
    let credential = PersonalCredential {
        generation: 1,
        has_second_factor: true,
        issuer: text("a"),
        subject: text("b"),
        provider_session: text("c"),
    };
    let approvers = Approvers { credentials: [(text("a"), (text("b"), vec![text("c")]))].into() };
    let schedule = BackupSchedule {
        at,
        due: Timestamp::from_nanos(2),
        is_encrypted: true,
        error: Some(text("a")),
    };
    let product = FeedProduct {
        name: text("a"),
        is_system: true,
        words: text("b"),
        releases: vec![text("c")],
        systems: vec![text("d")],
    };
    let link = ProductLink {
        vendor: text("a"),
        model: text("b"),
        is: vec![text("c")],
        is_not: vec![text("d")],
        imported: vec![text("e")],
        by: text("f"),
        at,
    };
    let mut codes = UsedCodes::through(1);
    codes.add(2);
    let action = RequiredAction { text: text("b"), links: vec![text("c")] };
    let samples = [
        Change::put("sample", Vec::new(), &backup),
        Change::put("sample", Vec::new(), &answers),
        Change::put("sample", Vec::new(), &ListDates { days: [(text("a"), at)].into() }),
        Change::put("sample", Vec::new(), &support),
        Change::put("sample", Vec::new(), &ScanImport { at }),
        Change::put("sample", Vec::new(), &check),
        Change::put(
            "sample",
            Vec::new(),
            &ScanHost { results: [(text("a"), result)].into(), logged_in_at: None },
        ),
        Change::put("sample", Vec::new(), &person),
        Change::put("sample", Vec::new(), &account),
        Change::put("sample", Vec::new(), &Invitation { hash: [1; 32], issuer: text("a") }),
        Change::put("sample", Vec::new(), &credential),
        Change::put("sample", Vec::new(), &SessionActivity { at }),
        Change::put("sample", Vec::new(), &approvers),
        Change::put("sample", Vec::new(), &schedule),
        Change::put(
            "sample",
            Vec::new(),
            &FigureDays { days: [(1, (true, [(text("a"), 2)].into()))].into() },
        ),
        Change::put("sample", Vec::new(), &SkippedSteps { steps: vec![text("a")] }),
        Change::put("sample", Vec::new(), &codes),
        Change::put("sample", Vec::new(), &ProviderAccount::new("a", "b")),
        Change::put(
            "sample",
            Vec::new(),
            &CredentialOrigin {
                holder: text("a"),
                tenant: TenantId::default_tenant(),
                credential: text("b"),
                makers: vec![text("c")],
            },
        ),
        Change::put(
            "sample",
            Vec::new(),
            &AccountHistory {
                makers: [(text("a"), at)].into(),
                joined_to: Some(text("b")),
                joined_accounts: vec![text("c")],
            },
        ),
        Change::put("sample", Vec::new(), &LastSignIn::new(at, true)),
        Change::put(
            "sample",
            Vec::new(),
            &ApproverMakers { revisions: [(1, [(text("a"), vec![text("b")])].into())].into() },
        ),
        Change::put("sample", Vec::new(), &RefusedLogout { cause: text("a") }),
        Change::put(
            "sample",
            Vec::new(),
            &AddressUse::new("a".parse().unwrap(), "10.8.0.0/24".parse().unwrap(), Use::Pool),
        ),
        Change::put("sample", Vec::new(), &ListDetails { entries: [(text("a"), details)].into() }),
        Change::put("sample", Vec::new(), &service),
        Change::put("sample", Vec::new(), &Deadlines::default()),
        Change::put(
            "sample",
            Vec::new(),
            &ScanHost { logged_in_at: Some(at), ..ScanHost::default() },
        ),
        Change::put("sample", Vec::new(), &ProductList { products: vec![product] }),
        Change::put("sample", Vec::new(), &link),
        Change::put(
            "sample",
            Vec::new(),
            &Ticket {
                system: text("a"),
                scope: Some(sites(&["b"])),
                marker: text("c"),
                attempted_at: Some(at),
                remote: Some(RemoteTicket {
                    id: text("d"),
                    number: text("e"),
                    url: text("f"),
                    status: text("g"),
                    is_closed: true,
                }),
                is_requested: false,
                unanswered: 2,
                misses: 3,
                is_end_reported: true,
                rejection: Some(text("h")),
                checked_at: None,
            },
        ),
        Change::put(
            "sample",
            Vec::new(),
            &FeedCursor { source: text("a"), added_after: Some(text("b")), dropped: 3 },
        ),
        Change::put(
            "sample",
            Vec::new(),
            &FeedIndicators {
                by_id: [(
                    1,
                    FeedIndicator { modified: Some(at), is_revoked: true, lines: vec![text("a")] },
                )]
                .into(),
            },
        ),
        Change::put("sample", Vec::new(), &MissingFactorClaims { names: vec![text("a")] }),
        Change::put(
            "sample",
            Vec::new(),
            &LookAlike {
                class: text("c"),
                vendor: text("d"),
                model: text("e"),
                by: text("f"),
                at,
                ..LookAlike::new(text("a"), vec![text("b")], Ruling::Named)
            },
        ),
        Change::put(
            "sample",
            Vec::new(),
            &FirmwareDates { entries: [(text("a"), (text("b"), at))].into() },
        ),
        Change::put("sample", Vec::new(), &FirmwareLists { confirmed: [(text("a"), at)].into() }),
        Change::put("sample", Vec::new(), &unit_labels()),
        Change::put(
            "sample",
            Vec::new(),
            &EarlierApproval::from(Approval {
                simulation: Simulation { revision: 1, flows: 2, ..Simulation::default() },
                approvers: [(text("a"), true)].into(),
                at,
            }),
        ),
        Change::put(
            "sample",
            Vec::new(),
            &RuleCheck {
                confirmed_at: at,
                networks: vec!["10.0.0.0/24".parse().unwrap()],
                stamp: text("a"),
                checked_at: Some(at),
                is_missing: true,
            },
        ),
        Change::put(
            "sample",
            Vec::new(),
            &RuleCoverage { confirmed_at: at, covered: 2, outside: 3, protected: Some(Vec::new()) },
        ),
        Change::put(
            "sample",
            Vec::new(),
            &TicketContent::new(crate::state::detection::findings::Severity::High, at, [2, 1]),
        ),
        Change::put(
            "sample",
            Vec::new(),
            &RequiredActions { actions: [(text("a"), action)].into() },
        ),
        Change::put(
            "sample",
            Vec::new(),
            &ListMapping {
                columns: vec![(text("a"), text("b"))],
                statuses: [(text("c"), text("d"))].into(),
                classes: [(text("e"), text("f"))].into(),
            },
        ),
        Change::put(
            "sample",
            Vec::new(),
            &FigureMembers {
                devices: [(text("a"), vec!["dev_00000000000000000000000001".parse().unwrap()])]
                    .into(),
            },
        ),
        Change::put("sample", Vec::new(), &RuleMonitoring { revision: 2, format: text("a") }),
        Change::put("sample", Vec::new(), &CorrectedExport { revision: 2 }),
        Change::put("sample", Vec::new(), &waiting_hosts(at)),
        Change::put("sample", Vec::new(), &UnfinishedImport { parts: 2 }),
        Change::put("sample", Vec::new(), &SecretHosts { hosts: vec![text("a")], bound_at: at }),
    ]
    .map(|change| {
        let content = change.content.unwrap();
        (format!("{}-v{}", change.kind, content.version), content.body)
    });
    let samples: Vec<_> = samples.iter().map(|(name, body)| (&**name, &**body)).collect();
    let path = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../golden/documents.hex");
    wardmesh_common::golden::check(&path, &samples);
}

fn waiting_hosts(at: Timestamp) -> WaitingHosts {
    let host = WaitingHost {
        ip: "10.0.0.1".parse().ok(),
        name: "a".to_owned(),
        macs: vec!["02:00:00:00:00:01".parse().unwrap()],
        imported_on: at,
        scan: ScanHost::default(),
    };
    WaitingHosts { hosts: vec![host] }
}

fn unit_labels() -> UnitLabels {
    let text = str::to_owned;
    UnitLabels {
        labels: vec![(Field::Location, text("a"))],
        values: Values { tags: vec![text("b")], fields: [(text("c"), text("d"))].into() },
        notes: vec![DeviceNote {
            id: 1,
            at: Timestamp::from_nanos(2),
            by: text("e"),
            text: text("f"),
        }],
    }
}

/// The reference counts every document at each write.
#[test]
fn limits_and_expiry_match_a_count_of_all_documents() {
    let (mut fleet, mut dice) = (Fleet::at(&[]), Dice::new(67));
    let mut model = BTreeMap::<(String, String), Content>::new();
    let mut refusals = 0;
    for round in 0..300 {
        fleet.now = fleet.now.plus(Duration::from_secs(dice.roll(3)));
        let mut next = model.clone();
        next.retain(|_, content| content.expires_at.is_none_or(|at| at > fleet.now));
        let mut changes = BTreeMap::new();
        for _ in 0..=dice.roll(4) {
            let key = (format!("kind-{}", dice.roll(3)), dice.roll(12).to_string());
            let bytes = if dice.roll(5) == 0 { BODY_BYTES_MAX } else { 1 };
            let mut change = raw(&key.0, &key.1, 1, vec![0; bytes]);
            match dice.roll(4) {
                0 if next.contains_key(&key) => change.content = None,
                0 => {}
                _ => change = change.expiring(fleet.now.plus(Duration::from_secs(dice.roll(20)))),
            }
            changes.insert(key, change);
        }
        for (key, change) in &changes {
            match &change.content {
                Some(content) => next.insert(key.clone(), content.clone()),
                None => next.remove(key),
            };
        }
        let of_kind = |kind: &String| next.keys().filter(|(own, _)| own == kind).count();
        let fits = next.len() <= DOCUMENTS_MAX
            && next.keys().all(|(kind, _)| of_kind(kind) <= DOCUMENTS_OF_KIND_MAX)
            && next.values().map(|content| content.body.len()).sum::<usize>() <= BYTES_MAX;
        let receipt = write(&mut fleet, changes.into_values());
        assert_eq!(matches!(receipt, Receipt::Updated { .. }), fits, "round {round}: {receipt:?}");
        if fits {
            model = next;
        } else {
            refusals += 1;
        }
        let stored = Document::all(&fleet.state).map(|row| (row.kind.clone(), row.key.clone()));
        assert!(stored.eq(model.keys().cloned()), "round {round}");
        if round % 100 == 99 {
            fleet.restart();
        }
    }
    assert!((20..280).contains(&refusals), "{refusals}");
}
