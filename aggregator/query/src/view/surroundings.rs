//! Attachments, annotations and label rules within the caller's scope.

use wardmesh_common::id::{DeviceId, SiteId};
use wardmesh_detection::findings::Host;
use wardmesh_domain::state::inventory::annotations::{CustomField, LabelRule, Values};
use wardmesh_domain::state::inventory::attachments::Attachment;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::surroundings::Surroundings;
use wardmesh_inventory::cmms::unseen::Unseen;

use super::View;

/// A device of a view has only the caller's sites, and so only their attachments.
impl View<'_> {
    pub fn surroundings(&self, device: &Device) -> Surroundings<'_> {
        self.state.surroundings(device)
    }

    /// The same for a device or a stand-in, for which `unseen` is its listed unit.
    pub fn surroundings_of<'a>(
        &'a self,
        device: &Device,
        unseen: Option<&'a Unseen>,
    ) -> Surroundings<'a> {
        let mut around = self.surroundings(device);
        if let Some(entered) = unseen.and_then(|unit| unit.entered.as_deref()) {
            around.add(&entered.value.values);
            around.notes.extend(&entered.value.notes);
            // Removing a custom field leaves its values in documents.
            around.fields.retain(|name, _| self.has_custom_field(name));
        }
        around
    }

    pub(crate) fn has_custom_field(&self, name: &str) -> bool {
        self.state.custom_fields(self.tenant()).any(|field| field.name == name)
    }

    pub fn attachments_of(&self, device: &Device) -> Vec<(&SiteId, &Attachment)> {
        self.state.attachments_of(device)
    }

    pub(crate) fn reporters_at<'a>(
        &'a self,
        site: &'a SiteId,
        unit: DeviceId,
    ) -> impl Iterator<Item = DeviceId> {
        self.state.reporters_at(self.tenant(), site, unit)
    }

    pub fn attached_host(&self, device: &Device) -> Host {
        Host::attached(&self.state, device)
    }

    pub fn custom_fields(&self) -> Vec<CustomField> {
        let mut fields: Vec<_> = self.state.custom_fields(self.tenant()).cloned().collect();
        fields.sort_unstable_by(|one, other| one.name.cmp(&other.name));
        fields
    }

    pub fn label_rules(&self) -> Vec<&LabelRule> {
        let mut rules: Vec<_> = self.state.label_rules(self.tenant()).collect();
        rules.sort_unstable_by_key(|rule| &rule.name);
        rules
    }

    pub(crate) fn listed_values(&self, key: &str) -> Values {
        self.state.listed_values(self.tenant(), key).cloned().unwrap_or_default()
    }
}
