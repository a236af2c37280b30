//! Who is told of an assignment, and what each mail holds.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;

use wardmesh_domain::documents::{Person, PersonEvent};
use wardmesh_domain::state::detection::findings::Triage;
use wardmesh_domain::state::detection::work::{
    Edit, NewWork, Origin, Progress, Task, Unit, WorkChange,
};
use wardmesh_domain::state::intents::Note;
use wardmesh_domain::state::resources::documents::{Batch, Change};
use wardmesh_domain::state::testkit::at;
use wardmesh_inventory::testkit::fleet_at;

use super::*;
use crate::sinks::Environment;
use crate::sinks::transport::{Fault, Sender};

/// One team, with members at each site, at both, and a disabled one.
fn staffed() -> Fleet {
    let mut fleet = fleet_at(&["north", "south"]);
    let changes = ["all", "left", "north", "south"].map(|name| {
        let mut person = Person::default();
        (person.address, person.teams) = (format!("{name}@example.org"), vec!["Biomed".to_owned()]);
        (person.is_disabled, person.sites) =
            (name == "left", (name.len() == 5).then(|| vec![site(name)]));
        Change::put(&person.address, Vec::new(), &person)
    });
    fleet.decide(Intent::WriteDocuments(Batch::new(None, changes.into())));
    fleet
}

fn told(reader: &mut Reader, fleet: &Fleet) -> Vec<String> {
    let mut all = Vec::new();
    while !reader.is_at_end(&fleet.state) {
        all.extend(
            reader.assignment(&fleet.state).map(|one| {
                format!("{}: {}", one.to.join(" ").replace("@example.org", ""), one.title)
            }),
        );
        assert!(reader.step(&fleet.state).is_none());
    }
    all
}

#[test]
fn owners_hear_of_work_at_their_sites_and_no_title_that_they_may_not_read() {
    for (origin, title) in [(Origin::Remedy, "Update"), (Origin::Finding, "Respond to a finding")] {
        let (mut fleet, mut reader) = (staffed(), reader(Topic::Assignments));
        let (device, name, version, reason, by) = Default::default();
        let unit = Unit {
            device,
            is_seen: true,
            name,
            site: Some(site("north")),
            version,
            progress: Progress::Open,
            reason,
            by,
            at: fleet.now,
        };
        let task = Task {
            origin,
            subject: "s".into(),
            sites: Vec::new(),
            severity: Severity::Low,
            fixed_version: String::new(),
        };
        let edit =
            Edit { title: Some("Update".into()), owner: Some("biomed".into()), ..Edit::default() };
        fleet.decide(Intent::CreateWork(Box::new(NewWork { task, units: vec![unit], edit })));
        assert_eq!(
            told(&mut reader, &fleet),
            [format!("all north: Work 1 is assigned to you: {title}")]
        );

        for (owner, expected) in [
            (None, 0),
            (Some("collegue"), 0),
            (Some("south@example.org"), 0),
            (Some("all@example.org"), 1),
        ] {
            let edit = Edit {
                owner: owner.map(str::to_owned),
                ticket: Some("7".into()),
                ..Edit::default()
            };
            fleet.decide(Intent::ChangeWork(Box::new(WorkChange {
                number: 1,
                sites: Vec::new(),
                edit,
            })));
            assert_eq!(told(&mut reader, &fleet).len(), expected, "{owner:?}");
        }
    }
}

#[test]
fn an_assignee_hears_of_a_finding_once() {
    let (mut fleet, mut reader) = (staffed(), reader(Topic::Assignments));
    raise(&mut fleet, "A pump left its policy", Severity::High);
    for assignee in [Some("Biomed"), None] {
        let mut triage = Triage::default();
        (triage.findings, triage.assignee, triage.note) =
            (vec![fleet.findings()[0].id], assignee.map(str::to_owned), Some("seen".into()));
        fleet.decide(Intent::Triage(triage));
    }
    assert_eq!(
        told(&mut reader, &fleet),
        ["all north: A finding is assigned to you: A pump left its policy"]
    );
}

/// Serves some connections, and returns the recipients and the text of each mail. It defers `grey@`.
fn receive(listener: &TcpListener, connections: usize) -> Vec<String> {
    let mut mails = Vec::new();
    for stream in listener.incoming().take(connections).map(Result::unwrap) {
        let (mut mail, mut is_data) = (String::new(), false);
        write!(&stream, "220 ready\r\n").unwrap();
        for line in BufReader::new(&stream).lines().map_while(Result::ok) {
            let reply = match line.as_str() {
                "." => {
                    is_data = false;
                    mails.push(std::mem::take(&mut mail));
                    "250 queued"
                }
                "DATA" => {
                    is_data = true;
                    "354 go on"
                }
                line if is_data => {
                    mail.push_str(line);
                    continue;
                }
                line if line.contains("grey@") => "451 4.7.1 later",
                _ => "250 ok",
            };
            _ = write!(&stream, "{reply}\r\n");
        }
    }
    mails
}

#[test]
fn each_recipient_gets_only_its_messages_and_a_deferred_one_holds_nobody_up() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let mut settings = sink(SinkType::Email, Format::Text, Topic::Findings).settings;
    (settings.url, settings.to) = (
        Some(format!("smtp://{}", listener.local_addr().unwrap())),
        vec!["soc@example.org".into()],
    );
    let batch =
        [("first", None), ("second", Some("grey@example.org")), ("third", Some("own@example.org"))]
            .map(|(title, to)| {
                let to = to.into_iter().map(str::to_owned).collect();
                Message {
                    id: title.into(),
                    title: title.into(),
                    to,
                    ..Message::test(&tenant(), "mail", "", at(0))
                }
            });
    let server = std::thread::spawn(move || receive(&listener, 3));
    let failure = Sender::new(Environment::default(), tenant(), settings).send(&batch).unwrap_err();
    assert_eq!(
        (failure.kind, failure.left.len(), &*failure.left[0].title),
        (Fault::Deferred, 1, "second")
    );
    let words = ["soc@", "own@", "first", "second", "third"];
    let mails: Vec<_> =
        server.join().unwrap().iter().map(|mail| words.map(|word| mail.contains(word))).collect();
    assert_eq!(mails, [[true, false, true, false, false], [false, true, false, false, true]]);
}

#[test]
fn one_mail_sink_tells_a_person_of_each_reset_whatever_its_topics() {
    let mut fleet = staffed();
    let mut readers = ["first", "second"].map(|name| {
        let mut new = sink(SinkType::Email, Format::Json, Topic::Work);
        new.settings.name = name.to_owned();
        fleet.decide(Intent::AddSink(new));
        Reader { sink: Some(name.to_owned()), ..reader(Topic::Work) }
    });
    for event in [PersonEvent::Reset, PersonEvent::Enrolled, PersonEvent::PasswordChanged] {
        fleet.decide(Intent::Note(Note {
            what: "person".into(),
            about: "north@example.org".into(),
            detail: event.text().into(),
        }));
    }
    assert_eq!(
        told(&mut readers[0], &fleet),
        ["north: Your password and second factor were reset", "north: Your password was changed"]
    );
    assert_eq!(told(&mut readers[1], &fleet), [""; 0]);
}
