//! The list of the rules in each policy's latest revision.

use std::sync::Arc;

use wardmesh_common::id::SiteId;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::resources::segmentation::{Entry, Revision, Rollout};
use wardmesh_inventory::keys::key_of;
use wardmesh_segmentation::rulesets::review_due;

use super::{Job, ListQuery};
use crate::lists::language::{Cell, Row, Schema};
use crate::long_reads::Weighed;
use crate::requester::Requester;
use crate::segmentation::rule_uses::RuleUses;
use crate::{Error, QueryApi};

pub(super) static SCHEMA: Schema = Schema {
    name: "policy-rules",
    fields: FIELDS,
    filter: "",
    sort: "policy,number",
    columns: "policy,action,direction,peer,service,last_used,review",
};

crate::fields! { for<'a> |rule: &'a PolicyRule|
    "id" "Rule ID" Text => format!("{}~{}", rule.policy.name, rule.position + 1);
    "policy" "Policy" Text => &rule.policy.name;
    "number" "Number" Number => rule.position + 1;
    "kind" "Kind" Keyword => rule.policy.content.target.kind().as_str();
    "class" "Device class" Keyword => rule.policy.content.definition.class.as_ref();
    "action" "Action" Keyword => rule.entry().action.to_string();
    "direction" "Direction" Keyword => rule.entry().direction.to_string();
    "peer" "Peer" Text => rule.entry().peer.to_string();
    "service" "Service" Product => rule.service();
    "site" "Site" Site => Cell::from_iter(rule.rollouts.iter().map(|one| one.site.as_str()));
    "deployed" "Deployed at" Site => Cell::from_iter(rule.deployments().map(|one| one.site.as_str()));
    "last_used" "Last used" Time => rule.last_used;
    "review" "Review due" Deadline => review_due(&rule.policy);
    "expires" "Expires" Deadline => rule.policy.content.target.expires;
    "changed" "Policy changed" Time => rule.policy.at;
}

struct PolicyRule {
    policy: Arc<Revision>,
    rollouts: Arc<[Arc<Rollout>]>,
    position: usize,
    last_used: Option<Timestamp>,
}

impl PolicyRule {
    fn entry(&self) -> &Entry {
        &self.policy.content.definition.entries[self.position]
    }

    fn service(&self) -> String {
        let protocol =
            self.entry().protocol.map_or_else(|| "any".to_owned(), |one| one.to_string());
        self.entry().ports.map_or_else(|| protocol.clone(), |ports| format!("{protocol}/{ports}"))
    }

    fn deployments(&self) -> impl Iterator<Item = &Arc<Rollout>> {
        self.rollouts.iter().filter(|one| {
            one.deployment.as_ref().is_some_and(|own| own.revision == self.policy.number)
        })
    }
}

impl Row for PolicyRule {
    fn cell(&self, field: usize) -> Cell<'_> {
        read(self, field)
    }

    /// A rule keeps its key when a revision moves it.
    fn key(&self) -> u128 {
        let earlier = self.policy.content.definition.entries[..self.position].iter();
        key_of(&format!("{} {}", self.text(), earlier.filter(|one| *one == self.entry()).count()))
    }

    fn text(&self) -> String {
        format!("{}\n{}", self.policy.name, self.entry())
    }
}

impl Weighed for Vec<Option<Timestamp>> {
    fn bytes(&self) -> usize {
        size_of_val(&self[..])
    }
}

pub(super) async fn job(
    api: &QueryApi,
    requester: &Requester,
    query: &ListQuery,
) -> Result<Job, Error> {
    let mut rules = Vec::new();
    let policies = api.view(requester).latest_policies();
    let site = query.site.as_ref().map(SiteId::as_str);
    let needs_uses = query.uses("last_used") && !policies.is_empty();
    let all_uses =
        needs_uses.then(|| RuleUses::new(api, requester, policies.clone(), site)).transpose()?;
    for (number, policy) in policies.into_iter().enumerate() {
        let rollouts: Arc<[_]> = api.view(requester).rollouts(&policy.name).into();
        let key = format!("rule uses {} {} {} {site:?}", policy.name, policy.number, policy.at);
        let uses = match &all_uses {
            Some(all) => api.reuse(requester, &key, Arc::clone(all).of(number)).await?,
            None => Arc::default(),
        };
        rules.extend((0..policy.content.definition.entries.len()).map(|position| PolicyRule {
            policy: Arc::clone(&policy),
            rollouts: Arc::clone(&rollouts),
            position,
            last_used: uses.get(position).copied().flatten(),
        }));
    }
    let recorded = match query.uses("last_used") && !rules.is_empty() {
        true => super::recorded::extent(api, requester, query, None, None).await?,
        false => super::recorded::Recorded::default(),
    };
    // A policy belongs to every site, so the site picker only chooses the traffic.
    let everywhere = ListQuery { site: None, ..query.clone() };
    Ok(Box::new(move |_, _| Ok(everywhere.answer_from(&rules, None)?.resting_on(recorded))))
}
