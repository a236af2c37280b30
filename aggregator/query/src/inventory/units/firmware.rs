//! Lists that differ about firmware: the devices' labels, the questions and their answers.

use std::time::Duration;

use futures::future::try_join_all;
use wardmesh_common::id::{SiteId, TenantId};
use wardmesh_domain::documents::FirmwareLists;
use wardmesh_domain::state::intents::Note;
use wardmesh_domain::state::resources::documents::{ABSENT, Change};
use wardmesh_inventory::cmms::units::answer_key;

use crate::access::principal::Principal;
use crate::inventory::device_search::{Attribute, Filter, Test};
use crate::inventory::questions::{Question, firmware};
use crate::requester::Requester;
use crate::{Error, QueryApi, aside};

/// Labels that are proposed at once, so that they share a write to the log.
const LABELS_AT_ONCE: usize = 64;

impl QueryApi {
    /// Gives each device whose lists differ the version that counts.
    pub(crate) async fn correct_firmware(&self, tenant: &TenantId) -> Result<(), Error> {
        let units = self.units(&Requester::new(Principal::system(tenant.clone()))).await?;
        if units.firmware.is_agreed() {
            return Ok(());
        }
        let api = self.clone();
        let whose = tenant.clone();
        let labels =
            aside(move || units.firmware.corrections(&api.backend.pinned(), &whose)).await?;
        for some in labels.chunks(LABELS_AT_ONCE) {
            let each = some.iter().map(|label| self.record_decision(tenant, label.clone()));
            try_join_all(Vec::from_iter(each)).await?;
        }
        Ok(())
    }

    /// One question for each model whose lists differ, at one site or at all of the caller's.
    pub async fn firmware_questions(
        &self,
        asked: &Requester,
        site: Option<&SiteId>,
    ) -> Result<Vec<Question>, Error> {
        if self.units(asked).await?.firmware.is_agreed() {
            return Ok(Vec::new());
        }
        let there = site.map(|site| (Attribute::Site, vec![Test::Is(site.to_string())]));
        let filter = Filter {
            conditions: Vec::from_iter(there),
            with_unseen: true,
            without_retired: true,
            ..Filter::default()
        };
        self.search(asked, move |found| firmware::open(&found.index.select(&filter))).await
    }

    /// Commits that a list is right about a model's firmware. Returns a log index that includes the devices' labels.
    pub async fn confirm_firmware_list(
        &self,
        asked: &Requester,
        vendor: &str,
        model: &str,
        list: &str,
        reason: String,
    ) -> Result<u64, Error> {
        let key = answer_key(vendor, model);
        let about = format!("{vendor:.80} {model:.80}").trim().to_owned();
        let units = self.units(asked).await?;
        let lists = Vec::from_iter(units.firmware.lists_of(&key));
        if lists.is_empty() {
            return Err(Error::field(
                "/model",
                format!("no lists differ about the firmware of '{about}'"),
            ));
        } else if !lists.contains(&list) {
            return Err(Error::field(
                "/list",
                format!("'{list:.80}' must be one of: {}", lists.join(", ")),
            ));
        }
        let change = {
            let view = self.view(asked);
            let stored = view.document::<FirmwareLists>(&key)?;
            let revision = stored.as_ref().map_or(ABSENT, |one| one.row.revision);
            let mut answers = stored.map(|one| one.value).unwrap_or_default();
            answers.confirmed.retain(|name, _| lists.contains(&name.as_str()));
            let after = answers.confirmed.values().max().map(|at| at.plus(Duration::from_nanos(1)));
            answers.confirmed.insert(list.to_owned(), view.at().max(after.unwrap_or_default()));
            Change::put(&key, Vec::new(), &answers).expecting(revision)
        };
        let entry = Note { what: "firmware-list".to_owned(), about, detail: list.to_owned() };
        self.write_documents(asked, "model", vec![change], entry, reason).await?;
        self.correct_firmware(&asked.principal.tenant).await?;
        Ok(self.view(asked).applied())
    }
}
