//! Numbers the distinct risk profiles of an index.

use std::collections::HashMap;
use std::sync::Arc;

use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_inventory::cmms::unseen::Unseen;
use wardmesh_vulnerabilities::risk::{Profile, ProfileKey};

/// A number is never reused, so scores by number stay valid. A profile is dropped with its last row.
#[derive(Default)]
pub(super) struct Profiles {
    all: Vec<Option<Arc<Profile>>>,
    rows: Vec<u32>,
    numbers: HashMap<ProfileKey, u32>,
}

impl Profiles {
    pub(super) fn len(&self) -> usize {
        self.all.len()
    }

    pub(super) fn get(&self, number: u32) -> Option<&Profile> {
        self.all.get(number as usize)?.as_deref()
    }

    /// The profiles from a number on, in order.
    pub(super) fn from(&self, number: usize) -> &[Option<Arc<Profile>>] {
        self.all.get(number..).unwrap_or_default()
    }

    /// Counts a row for a profile, and returns the profile's number.
    pub(super) fn acquire(
        &mut self,
        key: ProfileKey,
        device: &Device,
        unseen: Option<&Unseen>,
    ) -> u32 {
        let number = *self.numbers.entry(key).or_insert_with_key(|key| {
            let profile =
                Profile { key: key.clone(), sample: device.clone(), unseen: unseen.cloned() };
            self.all.push(Some(Arc::new(profile)));
            self.rows.push(0);
            self.all.len() as u32 - 1
        });
        self.rows[number as usize] += 1;
        number
    }

    pub(super) fn release(&mut self, number: u32) {
        let rows = &mut self.rows[number as usize];
        *rows -= 1;
        if let Some(profile) = self.all[number as usize].take_if(|_| *rows == 0) {
            self.numbers.remove(&profile.key);
        }
    }
}
