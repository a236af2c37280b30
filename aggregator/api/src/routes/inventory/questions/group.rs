//! The details of a question about look-alikes.

use wardmesh_model::inventory::questions::{
    GroupView, LookAlikeOffer, LookAlikeRegistrant, LookAlikesLeftOut,
};
use wardmesh_query::inventory::questions::look_alikes::Group;

use crate::routes::inventory::look_alikes::given;
use crate::routes::prelude::*;

pub(super) fn group_view(group: &Group) -> GroupView {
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
    GroupView {
        service: group.service.clone(),
        title: group.title.clone(),
        behaviour: group.behaviour.clone(),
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

pub(super) fn with_samples(group: &GroupView) -> Vec<String> {
    group.registrants.iter().flat_map(|one| one.samples.clone()).collect()
}
