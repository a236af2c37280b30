//! Equipment lists within the caller's scope.

use wardmesh_domain::state::inventory::cmms::{Item, Lists};
use wardmesh_domain::state::inventory::devices::Device;

use super::{Pinned, View};

impl View<'_> {
    /// All lists, for work without the state's lock. The caller must filter them by tenant and site.
    pub fn lists(&self) -> Lists {
        self.state.lists()
    }

    pub(crate) fn room_in_lists(&self) -> usize {
        self.state.room_in_lists()
    }
}

impl Pinned<'_> {
    /// The entries after a list and key. A site-scoped caller sees those of its sites, and those without a site whose device it sees.
    pub fn equipment(&self, after: Option<(&str, &str)>) -> impl Iterator<Item = Item<'_>> {
        self.state.listed_after(self.tenant(), after.unwrap_or_default()).filter(|item| match item
            .site
        {
            Some(site) => self.principal.sees(site),
            None => {
                self.principal.sites.is_none()
                    || item.listed.device.is_some_and(|id| self.device(id).is_some())
            }
        })
    }

    /// A test for whether any list names a device.
    pub fn listed_devices(&self) -> impl Fn(&Device) -> bool {
        self.state.listed_devices(self.tenant())
    }
}
