//! Reads a whole inventory, imports it as an upload would be, and then writes to NetBox.

use std::collections::BTreeMap;
use std::sync::Arc;

use wardmesh_connectors::client::{Client, Download};
use wardmesh_connectors::inventories::netbox::NetBox;
use wardmesh_connectors::inventories::plan::{Observed, Plan, merged};
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::inventory::networks::{Network, NetworkChange};
use wardmesh_domain::state::resources::connectors::{Connector, Source};
use wardmesh_inventory::classify::{Category, Knowledge};
use wardmesh_inventory::cmms::import::list_name;
use wardmesh_inventory::scanner_exports::Format;
use wardmesh_inventory::summary::{display_name, primary_ip};
use wardmesh_model::envelope::Consistency;
use wardmesh_model::inventory::equipment_import::ImportView;
use wardmesh_vulnerabilities::exposures::Catalogue;
use wardmesh_vulnerabilities::risk::RiskLevel;

use super::{NAMED_MAX, Sync, cause};
use crate::access::principal::Principal;
use crate::format::time;
use crate::inventory::equipment_import::{self, Removals, Request};
use crate::inventory::networks;
use crate::long_reads::visible_devices;
use crate::system::connectors::name_in_result;
use crate::table::choices;
use crate::vulnerabilities::scan_import;
use crate::{QueryApi, aside};

impl Sync {
    pub(super) async fn inventory(&mut self, client: Client) -> Result<(), String> {
        if self.connector.settings.source == Source::NetBox {
            return self.netbox(Arc::new(NetBox(client))).await;
        }
        let download = aside(move || client.download()).await.map_err(cause)??;
        let (download, is_scan) = aside(move || {
            let is_scan = Format::of(&download.bytes).is_some();
            (download, is_scan)
        })
        .await
        .map_err(cause)?;
        if is_scan {
            return self.import_scan(download).await;
        }
        let columns = self.connector.settings.columns.clone();
        let list = self.import(download, &columns, &|line| format!("line {line}")).await?;
        self.result.remarks.extend(
            list.layout
                .ignored_columns
                .iter()
                .take(NAMED_MAX)
                .map(|heading| format!("column '{heading:.80}' is not imported")),
        );
        if list.matched + list.unmatched == 0 {
            return Err(format!(
                "the list has no row that can be imported: {}",
                self.result.remarks.first().map_or("", String::as_str)
            ));
        }
        Ok(())
    }

    async fn import(
        &mut self,
        Download { bytes, is_framed }: Download,
        columns: &[String],
        row_name: &(dyn Fn(u64) -> String + std::marker::Sync),
    ) -> Result<ImportView, String> {
        let Connector { settings, allows_removals, .. } = &self.connector;
        let site = settings.site.clone().filter(|_| settings.source == Source::List);
        let request = Request {
            dry_run: self.is_preview,
            list: list_name(site.as_ref(), Some(&format!("connector-{}", settings.name)))?,
            site,
            max_rows: usize::MAX,
            choices: choices(columns.iter().map(String::as_str), settings.sheet.clone())
                .map_err(cause)?,
            meanings: None,
        };
        let removals = match (allows_removals, is_framed) {
            (true, _) => Removals::All,
            (false, true) => Removals::FewOrKeep,
            (false, false) => Removals::None,
        };
        let (_, equipment_import::Imported { view: list, kept }) =
            equipment_import::run(&self.api, &self.requester, request, bytes.into(), removals)
                .await
                .map_err(cause)?;
        let result = &mut self.result;
        (result.added, result.updated, result.unchanged, result.removed) =
            (list.added, list.updated, list.unchanged, list.removed);
        (result.kept, result.matched, result.refused) = (kept.len(), list.matched, list.refused);
        name_in_result(result, "remove entry", list.removed_entries.iter());
        name_in_result(result, "keep missing entry", kept.iter());
        result.remarked = list.remarked;
        let errors = list.rows.iter().map(|row| (row.line, &row.errors));
        let doubts = list.rows.iter().map(|row| (row.line, &row.remarks));
        let named = |(line, texts): (u64, &Vec<String>)| {
            (!texts.is_empty()).then(|| format!("{}: {}", row_name(line), texts.join("; ")))
        };
        result.remarks.extend(errors.filter_map(named).take(NAMED_MAX));
        result.remarks.extend(doubts.filter_map(named).take(NAMED_MAX));
        result.remarks.extend(list.layout.remarks.iter().take(NAMED_MAX).cloned());
        Ok(list)
    }

    /// A scanner's report only adds and updates results, so one that is cut short loses nothing.
    async fn import_scan(&mut self, download: Download) -> Result<(), String> {
        let site = self.connector.settings.site.clone();
        let request = scan_import::Request { dry_run: self.is_preview, site, ..Default::default() };
        let file = Box::new(std::io::Cursor::new(download.bytes));
        let imported = scan_import::run(&self.api, &self.requester, request, file);
        let (_, scan) = imported.await.map_err(cause)?;
        let result = &mut self.result;
        (result.added, result.updated, result.unchanged) =
            (scan.added, scan.updated, scan.unchanged);
        (result.matched, result.refused, result.remarked) =
            (scan.matched, scan.refused, scan.unmatched);
        result.remarks.extend(scan.remarks.into_iter().take(NAMED_MAX));
        Ok(())
    }

    async fn import_networks(&mut self, theirs: Vec<Network>) -> Result<(), String> {
        let mut before: BTreeMap<_, _> = crate::inserted(
            self.connector.networks.iter().map(|one| ((&one.site, one.prefix), one)),
        );
        let mut change = NetworkChange::default();
        for network in &theirs {
            let view = self.api.view(&self.requester);
            let stored = view
                .network(&network.site, network.prefix)
                .filter(|row| row.configured)
                .map(|row| &row.network);
            let wanted = merged(network, before.remove(&(&network.site, network.prefix)), stored);
            if Some(&wanted) != stored {
                self.result.networks_added += usize::from(stored.is_none());
                change.set.push(wanted);
            }
        }
        self.result.networks_updated = change.set.len() - self.result.networks_added;
        name_in_result(
            &mut self.result,
            "set network",
            change.set.iter().map(|one| format!("{} at {}", one.prefix, one.site)),
        );
        let gone = before.keys().take(NAMED_MAX).map(|(site, prefix)| {
            format!("network {prefix} at {site} is no longer in NetBox, and stays")
        });
        self.result.remarks.extend(gone);
        networks::commit(&self.api, &self.requester, String::new(), change, self.is_preview)
            .await
            .map_err(cause)?;
        self.networks = Some(theirs).filter(|theirs| *theirs != self.connector.networks);
        Ok(())
    }

    async fn netbox(&mut self, netbox: Arc<NetBox>) -> Result<(), String> {
        let reader = Arc::clone(&netbox);
        let settings = self.connector.settings.clone();
        let snapshot = aside(move || reader.read()).await.map_err(cause)??;
        self.api
            .backend
            .ready_to_read(Consistency::Linearizable)
            .await
            .map_err(|error| cause(self.api.unready(&error)))?;
        let sites: Vec<_> = self
            .api
            .view(&self.requester)
            .sites()
            .map(|site| (site.id.clone(), site.title.clone()))
            .collect();
        let mut plan = Plan::new(&snapshot, &settings, &sites);
        let columns = plan.columns()?;
        self.import_networks(plan.networks()).await?;
        let (bytes, rows) = plan.equipment();
        let row = |line: u64| rows.get((line as usize).wrapping_sub(2));
        let mut matched = BTreeMap::new();
        if !rows.is_empty() {
            let name = |line| {
                format!(
                    "NetBox device {}",
                    row(line).map(|device| device["id"].to_string()).unwrap_or_default()
                )
            };
            let list = self.import(Download { bytes, is_framed: true }, &columns, &name).await?;
            for imported in list.rows.iter().filter(|one| one.errors.is_empty()) {
                let Some(id) = row(imported.line).and_then(|device| device["id"].as_u64()) else {
                    continue;
                };
                match imported.device {
                    Some(device) => _ = matched.insert(id, device),
                    None => plan.note_unmatched(id),
                }
            }
        }
        if settings.writes_back || settings.stages {
            let api = self.api.clone();
            let principal = self.requester.principal.clone();
            let packs = api.packs(&self.requester).await.map_err(cause)?;
            let catalogue = api.catalogue(&self.requester).await.map_err(cause)?;
            let observed = aside(move || observed(&api, &principal, catalogue, &packs.knowledge))
                .await
                .map_err(cause)?;
            let writes =
                plan.writes(&observed, &matched, |id| self.api.view(&self.requester).whole_of(id));
            (self.result.written_back, self.result.staged) =
                (writes.updated.len(), writes.staged.len());
            name_in_result(
                &mut self.result,
                "write back to",
                writes.updated.iter().map(|(name, _)| name),
            );
            name_in_result(&mut self.result, "stage", writes.staged.iter().map(|(name, _)| name));
            if !self.is_preview {
                // The end of the leader's term drops this future, and with it the last strong reference.
                let alive = Arc::new(());
                let watched = Arc::downgrade(&alive);
                let rejected = aside(move || netbox.write(&writes, || watched.strong_count() > 0))
                    .await
                    .map_err(cause)??;
                self.result.rejected = rejected.len();
                self.result.remarks.extend(
                    rejected
                        .iter()
                        .take(NAMED_MAX)
                        .map(|reason| format!("NetBox rejected {reason}")),
                );
            }
        }
        self.result.remarks.extend(plan.remarks().into_iter().take(5 * NAMED_MAX));
        Ok(())
    }
}

fn observed(
    api: &QueryApi,
    principal: &Principal,
    catalogue: Arc<Catalogue>,
    knowledge: &Knowledge,
) -> Vec<Observed> {
    let assessor = {
        let view = api.pinned(principal);
        view.assessor(catalogue, view.open_findings_by_device())
    };
    let mut scorer = assessor.scorer();
    let all = visible_devices(api, principal).filter_map(|device| {
        let value = |field| device.value(field).unwrap_or_default().to_owned();
        let risk = scorer.assess(&device, None, |risk| match risk.checked.gap() {
            Some(gap) => {
                format!("{}, not fully assessed: {}", RiskLevel::of(risk.score()), gap.in_words())
            }
            None => RiskLevel::of(risk.score()).to_string(),
        });
        let place = api
            .view_of(principal)
            .surroundings(&device)
            .attachment
            .filter(|(_, place)| !place.has_ended)
            .map(|(_, place)| place.to_string());
        Some(Observed {
            id: device.id,
            site: device.sites.iter().max_by_key(|here| here.last_seen)?.site.clone(),
            name: display_name(&device),
            serial: value(Field::Serial),
            is_medical: knowledge.class(&value(Field::Class)).category == Some(Category::Medical),
            values: [
                device.macs().next().map(|mac| mac.to_string()).unwrap_or_default(),
                primary_ip(&device).map(|ip| ip.to_string()).unwrap_or_default(),
                value(Field::Class),
                format!("{} {}", value(Field::Vendor), value(Field::Model)).trim().to_owned(),
                value(Field::Software),
                risk,
                place.unwrap_or_default(),
                format!("{:.10}", time(device.last_seen)),
            ],
        })
    });
    all.collect()
}
