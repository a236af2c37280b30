//! The members of a device group whose filter follows unauthenticated traffic, and the expiry of its token.

use std::collections::BTreeMap;
use std::time::Duration;

use wardmesh_common::id::{DeviceId, TenantId};
use wardmesh_common::rule::RuleName;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::correlate::Severity;
use wardmesh_domain::state::calendar::Times;
use wardmesh_domain::state::detection::alerts::{Alert, AlertKey, Alerts};
use wardmesh_domain::state::detection::findings::{Finding, Status};
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::resources::segmentation::{DeviceGroup, Member};
use wardmesh_domain::state::{State, Stored};

const JOINS_AFTER: Duration = Duration::from_hours(24);
const MEDICAL_STAYS: Duration = Duration::from_hours(7 * 24);

/// A firewall may stop enforcing a list that it cannot fetch, so the finding comes this long before a token expires.
const TOKEN_NOTICE: Duration = Duration::from_hours(30 * 24);

/// The filters whose values a device can claim for itself, and their fields.
const CLAIMED: [(&str, Field); 8] = [
    ("class", Field::Class),
    ("category", Field::Class),
    ("life_support", Field::Class),
    ("criticality", Field::Class),
    ("vendor", Field::Vendor),
    ("model", Field::Model),
    ("os", Field::Platform),
    ("firmware", Field::Software),
];

/// A device that matches a filter now.
#[derive(Clone, Copy, Debug)]
pub struct Candidate {
    is_labelled: bool,
    is_medical: bool,
    /// Since when it is known to have had the values that the filter tests.
    since: Timestamp,
}

impl Candidate {
    /// `filters` has the names of the filter's parameters.
    pub fn of(device: &Device, filters: &[String]) -> Self {
        let tested = || {
            CLAIMED
                .iter()
                .filter(|(name, _)| filters.iter().any(|own| own == name))
                .map(|(_, field)| *field)
        };
        let has_label = |field| device.label_of(field).is_some();
        let answers =
            tested().filter_map(|field| device.answer(field)).map(|answer| answer.first_seen);
        Self {
            is_labelled: tested().all(has_label)
                && tested().chain([Field::Class, Field::Model, Field::AssetTag]).any(has_label),
            is_medical: device.category().is_some_and(|category| category.as_str() == "medical"),
            since: answers.fold(device.first_seen, Timestamp::max),
        }
    }
}

/// The members that change; `None` removes one. A new group counts the time for which its devices have matched already.
pub fn changes(
    members: Option<&BTreeMap<DeviceId, Member>>,
    matching: &BTreeMap<DeviceId, Candidate>,
    times: Times,
) -> Vec<(DeviceId, Option<Member>)> {
    let now = times.calendar;
    let known = |id| members.and_then(|all| all.get(id)).copied();
    let present = matching.iter().map(|(id, candidate)| {
        let since = if members.is_none() { candidate.since.min(now) } else { now };
        let old = known(id).filter(|old| old.leaves_at.is_none_or(|end| end > times.earlier()));
        let joins_at =
            old.map_or(since.plus(JOINS_AFTER), |old| old.joins_at.min(now.plus(JOINS_AFTER)));
        let was_joined = old.is_some_and(|old| old.has_joined);
        let joins_at = if candidate.is_labelled { joins_at.min(now) } else { joins_at };
        let is_medical = candidate.is_medical || old.is_some_and(|old| old.is_medical);
        (
            *id,
            Some(Member {
                joins_at,
                has_joined: was_joined || joins_at <= now,
                leaves_at: None,
                is_medical,
            }),
        )
    });
    let absent = members.into_iter().flatten().filter(|(id, _)| !matching.contains_key(id)).map(
        |(id, old)| {
            let latest = times.later().plus(MEDICAL_STAYS);
            let leaving =
                Member { leaves_at: Some(old.leaves_at.unwrap_or(latest).min(latest)), ..*old };
            (*id, Some(leaving).filter(|one| one.is_medical && one.is_listed(times.earlier())))
        },
    );
    present
        .chain(absent)
        .filter(|(id, new)| members.and_then(|all| all.get(id)) != new.as_ref())
        .collect()
}

/// The findings about tokens that must be raised or resolved now.
pub fn review_tokens(state: &State) -> BTreeMap<TenantId, Alerts> {
    let (now, mut all) = (state.at(), BTreeMap::<_, Alerts>::new());
    let mut due = Vec::new();
    for group in DeviceGroup::all(state).filter(|one| one.settings.until.since(now) < TOKEN_NOTICE)
    {
        let (name, until) = (&group.settings.name, group.settings.until.to_rfc3339_millis());
        let key = AlertKey::new(
            RuleName::GroupTokenExpires,
            group.settings.site.clone(),
            &format!("{name} {until:.10}"),
        );
        let known = state.finding_of(&group.tenant, &key);
        due.extend(known.map(|finding| finding.id));
        if known.is_none_or(|finding| finding.status == Status::Resolved) {
            let title = format!(
                "The token of device group '{name}' expires on {until:.10}: run 'wardmesh groups renew {name}'"
            );
            let mut alert = Alert::new(key.clone(), Severity::High, title, now);
            alert.detail.insert("group".to_owned(), key.key);
            all.entry(group.tenant.clone()).or_default().raise.push(alert);
        }
    }
    let pending = Finding::all(state)
        .filter(|one| one.rule == RuleName::GroupTokenExpires && one.status.is_pending());
    for finding in pending.filter(|one| !due.contains(&one.id)) {
        let key = finding.detail.get("group").map(|key| {
            AlertKey::new(RuleName::GroupTokenExpires, finding.sites.first().cloned(), key)
        });
        all.entry(finding.cause.tenant.clone()).or_default().clear.extend(key);
    }
    all
}

#[cfg(test)]
mod tests {
    use wardmesh_common::id::MintedId;

    use super::*;

    const ID: DeviceId = DeviceId(MintedId(1));

    fn day(number: u64) -> Timestamp {
        Timestamp::from_parts(number * 86_400, 0)
    }

    fn times(calendar: u64, steady: u64) -> Times {
        let mut times = State::new().times();
        times.calendar = day(calendar);
        times.steady = day(steady);
        times
    }

    #[test]
    fn no_member_leaves_because_of_a_step() {
        let member = Member {
            joins_at: day(99),
            has_joined: true,
            leaves_at: Some(day(103)),
            is_medical: true,
        };
        let members = BTreeMap::from([(ID, member)]);
        let pump = Candidate { is_labelled: false, is_medical: true, since: day(0) };
        for stepped in [times(500, 100), times(5, 100)] {
            assert_eq!(changes(Some(&members), &BTreeMap::new(), stepped), []);
            let back = changes(Some(&members), &[(ID, pump)].into(), stepped);
            assert!(back[0].1.is_some_and(|member| member.has_joined));
        }
        assert_eq!(changes(Some(&members), &BTreeMap::new(), times(500, 500)), [(ID, None)]);
    }

    /// Whether the device is listed on each day, given the days on which it matches.
    fn listed(candidate: Candidate, matches: &str) -> String {
        let mut members = None::<BTreeMap<_, _>>;
        let days = (100..).zip(matches.chars()).map(|(number, sign)| {
            let matching = BTreeMap::from_iter((sign == 'x').then_some((ID, candidate)));
            let changed = changes(members.as_ref(), &matching, times(number, number));
            let members = members.get_or_insert_default();
            for (id, member) in changed {
                members.remove(&id);
                members.extend(member.map(|member| (id, member)));
            }
            if members.get(&ID).is_some_and(|one: &Member| one.is_listed(day(number))) {
                'x'
            } else {
                '.'
            }
        });
        days.collect()
    }

    #[test]
    fn a_device_joins_after_a_day_and_a_medical_one_stays_for_a_week() {
        let pump = Candidate { is_labelled: false, is_medical: true, since: day(0) };
        assert_eq!(listed(pump, "xx........x"), "xxxxxxxxx..");
        assert_eq!(listed(pump, ".x.xx.x"), "....xxx");
        assert_eq!(listed(Candidate { since: day(100), ..pump }, "xx"), ".x");
        assert_eq!(listed(Candidate { is_labelled: true, ..pump }, ".x"), ".x");
        assert_eq!(listed(Candidate { is_medical: false, ..pump }, "x.xx"), "x..x");
    }
}
