//! The details of a question about look-alikes.

use wardmesh_query::inventory::questions::look_alikes::Group;

use crate::routes::inventory::look_alikes::given;
use crate::routes::prelude::*;

/// The hosts of a question about look-alikes.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = LookAlikeGroup)]
pub(super) struct GroupView {
    /// The service that they share.
    service: String,
    /// The service in words.
    title: String,
    /// Whether an answer `mixed` has split the service's users by registrant.
    is_split: bool,
    /// The sites of the hosts.
    sites: Vec<String>,
    /// A filter that selects the hosts in the list of devices.
    filter: String,
    /// Number of the hosts that are in no larger question.
    new_devices: u32,
    /// The hosts by the registrant of their MAC address.
    registrants: Vec<LookAlikeRegistrant>,
    /// The service's users that an answer does not cover.
    left_out: LookAlikesLeftOut,
    /// The likely answers.
    offers: Vec<LookAlikeOffer>,
}

/// The hosts with one maker of network interfaces.
#[derive(Debug, Serialize, ToSchema)]
struct LookAlikeRegistrant {
    /// A registrant's name, an unregistered prefix, `random` or `unknown`.
    name: String,
    /// Number of hosts.
    devices: u32,
    /// IDs of the units to check.
    samples: Vec<String>,
}

/// Other users of the service.
#[derive(Debug, Serialize, ToSchema)]
struct LookAlikesLeftOut {
    /// Number of hosts that call more than four web servers.
    computers: u32,
    /// Number of unnamed hosts with another registrant.
    other_registrants: u32,
}

/// A likely answer.
#[derive(Debug, Serialize, ToSchema)]
struct LookAlikeOffer {
    /// Device class.
    class: String,
    /// Manufacturer; null if it names only the class.
    vendor: Option<String>,
    /// Model; null if it names only the class.
    model: Option<String>,
    /// Whether three labelled or listed members agree, and none differs.
    is_proposed: bool,
    /// Number of rows in the equipment lists.
    listed: u32,
    /// Number of labelled or listed members that agree.
    joined: u32,
}

impl GroupView {
    pub(super) fn of(group: &Group) -> Self {
        let registrants = group.registrants.iter().map(|one| LookAlikeRegistrant {
            name: one.name.clone(),
            devices: one.devices,
            samples: one.samples.iter().map(DeviceId::to_string).collect(),
        });
        let offers = group.offers.iter().map(|one| LookAlikeOffer {
            class: one.class.clone(),
            vendor: given(&one.vendor),
            model: given(&one.model),
            is_proposed: one.is_proposed,
            listed: one.listed,
            joined: one.joined,
        });
        Self {
            service: group.service.clone(),
            title: group.title.clone(),
            is_split: group.is_split,
            sites: group.sites.clone(),
            filter: group.filter.clone(),
            new_devices: group.new_devices,
            registrants: registrants.collect(),
            left_out: LookAlikesLeftOut {
                computers: group.computers,
                other_registrants: group.strangers,
            },
            offers: offers.collect(),
        }
    }

    pub(super) fn samples(&self) -> Vec<String> {
        self.registrants.iter().flat_map(|one| one.samples.clone()).collect()
    }
}
