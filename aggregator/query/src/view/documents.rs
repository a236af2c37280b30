//! Documents within the caller's scope. Routes read and change every kind through these functions.

use wardmesh_domain::documents::{
    self, FleetAnswer, Kind, LookAlike, Typed, UnfinishedImport, Unreadable, decode,
};
use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::inventory::cmms::List;
use wardmesh_domain::state::resources::documents::{Batch, Change, Document};

use super::View;
use crate::access::principal::Principal;
use crate::{Error, ErrorKind};

impl View<'_> {
    /// One document. It is `None` also if it has a site that the caller may not see.
    pub fn document<K: Kind>(&self, key: &str) -> Result<Option<Typed<'_, K>>, Error> {
        let row = self.state.document(self.tenant(), K::NAME, key);
        row.and_then(|row| self.open_document(row)).transpose()
    }

    /// The documents of a kind, in key order.
    pub fn documents<K: Kind>(&self) -> impl Iterator<Item = Result<Typed<'_, K>, Error>> {
        self.state.documents(self.tenant(), K::NAME).filter_map(|row| self.open_document(row))
    }

    /// The tenant's answers about look-alikes, whatever their sites: each settles the questions of every caller.
    pub(crate) fn fleet_answers(&self) -> Result<Vec<FleetAnswer>, Error> {
        let all = documents::all::<LookAlike>(&self.state, self.tenant());
        all.map(|one| one.map(FleetAnswer::from).map_err(unreadable)).collect()
    }

    /// Whether the import that changed a list last has not reached its end.
    pub fn is_incomplete(&self, list: &List) -> bool {
        let key = UnfinishedImport::key(&list.name, list.import);
        self.state.document(self.tenant(), UnfinishedImport::NAME, &key).is_some()
    }

    fn open_document<'d, K: Kind>(&self, row: &'d Document) -> Option<Result<Typed<'d, K>, Error>> {
        self.principal.sees_all_of(&row.content.sites).then(|| decode(row).map_err(unreadable))
    }
}

#[expect(clippy::needless_pass_by_value, reason = "it is an argument of `map_err`")]
fn unreadable(cause: Unreadable) -> Error {
    Error::new(ErrorKind::Unavailable, format!("The document {cause}."))
}

impl Principal {
    /// The intent that changes documents within this caller's sites. `apply` refuses it for any other document.
    pub fn write_documents(&self, changes: Vec<Change>) -> Intent {
        Intent::WriteDocuments(Batch::new(self.sites.clone(), changes))
    }
}
