//! Streams feeds and archives of any size, filters their CVE records locally, and sends the wanted ones.

use std::cell::{OnceCell, RefCell};
use std::io::{self, Read, Seek};

use wardmesh_common::clock;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::vulnerabilities::feeds::Feed;
use wardmesh_vulnerabilities::advisories::records::archive::{Item, Seekable, WalkError, Walker};
use wardmesh_vulnerabilities::advisories::records::products::Collected;
use wardmesh_vulnerabilities::advisories::records::sweep::Sweep;
use wardmesh_vulnerabilities::exposures::{Filter, WatchList};
use wardmesh_vulnerabilities::feeds::is_unrelated;

use crate::commands::prelude::*;
use crate::feeds::PATH;
use crate::output::text;

/// Takes a document that is no CVE record, with its name.
type Document<'a> = dyn FnMut(&str, Vec<u8>) -> Result<(), Failure> + 'a;

/// The unpacked content of one file. The whole CVE List has about 3 GiB.
const UNPACKED_BYTES_MAX: u64 = 32 << 30;

/// The size of a downloaded file, and of a zip archive that is copied to a temporary file.
pub(super) const ARCHIVE_BYTES_MAX: u64 = 4 << 30;

/// The JSON of the records in one request.
const BATCH_BYTES: usize = 8 << 20;

/// About 4 MiB of JSON.
const PRODUCTS_PER_REQUEST: usize = 20_000;

/// Copies a stream to a temporary file.
pub(super) fn to_file(from: &mut dyn Read) -> io::Result<std::fs::File> {
    let mut file = tempfile::tempfile()?;
    if io::copy(&mut from.take(ARCHIVE_BYTES_MAX + 1), &mut file)? > ARCHIVE_BYTES_MAX {
        return Err(io::Error::other(format!(
            "the file exceeds the limit of {} GiB",
            ARCHIVE_BYTES_MAX >> 30
        )));
    }
    file.rewind().map(|()| file)
}

pub(super) fn spool(from: &mut dyn Read) -> io::Result<Box<dyn Seekable>> {
    Ok(Box::new(to_file(from)?))
}

/// Passes the content of a file to `visit`. The inner error says why the file cannot be read.
pub(in crate::commands) fn walk(
    from: &mut dyn Read,
    visit: &mut dyn FnMut(Item<'_>) -> Result<(), Failure>,
) -> Result<Result<(), String>, Failure> {
    match (Walker { budget: &UNPACKED_BYTES_MAX.into(), spool, visit }).walk(from) {
        Ok(()) => Ok(Ok(())),
        Err(WalkError::Invalid(cause) | WalkError::Unreadable(cause)) => Ok(Err(cause)),
        Err(WalkError::Stopped(failure)) => Err(failure),
    }
}

/// The records that wait for one request, as the start of a JSON array.
#[derive(Default)]
struct Batch(Vec<u8>);

/// Imports CVE records into a cluster.
pub(super) struct Importer<'a> {
    client: &'a Client,
    /// Stores every record.
    keeps_all: bool,
    filter: OnceCell<RefCell<Filter>>,
    /// Records that a filter has passed, and records that are stored as they are.
    batches: RefCell<[Batch; 2]>,
    /// The products of the records that were left out since the last part was recorded.
    left_out: RefCell<Collected>,
}

impl<'a> Importer<'a> {
    pub(super) fn new(client: &'a Client, keeps_all: bool) -> Self {
        Self {
            client,
            keeps_all,
            filter: OnceCell::new(),
            batches: RefCell::default(),
            left_out: RefCell::default(),
        }
    }

    /// The cluster's filter. It is fetched on first use, so KEV should be imported before.
    pub(super) fn filter(&self) -> Result<&RefCell<Filter>, Failure> {
        if let Some(filter) = self.filter.get() {
            return Ok(filter);
        }
        let list = self.client.post("/api/v1/advisories/watch-list", &json!({}))?;
        let list: WatchList = serde_json::from_value(list)
            .map_err(|cause| anyhow::anyhow!("invalid response: {cause}"))?;
        Ok(self.filter.get_or_init(|| RefCell::new(Filter::new(list))))
    }

    /// Imports the records of a file, and passes its other documents to `document`.
    ///
    /// A single record waits for [`Self::flush`]. With `is_member`, it is filtered like one of an archive.
    pub(super) fn file(
        &self,
        (path, is_member): (&str, bool),
        from: &mut dyn Read,
        document: &mut Document<'_>,
    ) -> Result<Result<Sweep, String>, Failure> {
        let mut sweep = Sweep::default();
        let walked = walk(from, &mut |item| match item {
            Item::Document { bytes, name } if !name.is_empty() && is_unrelated(&bytes) => Ok(()),
            Item::Document { name, bytes } => document(name, bytes),
            Item::Record { json, layout, is_alone } => {
                let is_alone = is_alone && !is_member;
                let filter = if is_alone || self.keeps_all { None } else { Some(self.filter()?) };
                let item = Item::Record { json, layout, is_alone };
                let kept = sweep
                    .take(&item, |record| filter.is_none_or(|one| one.borrow_mut().keeps(record)));
                kept.map_or(Ok(()), |_| self.add(json, filter.is_none()))
            }
            envelope => {
                sweep.take(&envelope, |_| false);
                Ok(())
            }
        })?;
        if let Err(cause) = walked {
            return Ok(Err(cause));
        }
        for product in std::mem::take(&mut sweep.left_out_products).into_products() {
            self.left_out.borrow_mut().add(&product);
        }
        if let Some((feed, part)) = sweep.part(path).filter(|_| !is_member) {
            self.record_part(feed, &part, sweep.as_of, &sweep.filtered_out)?;
        }
        Ok(Ok(sweep))
    }

    fn add(&self, record: &str, is_unfiltered: bool) -> Result<(), Failure> {
        let mut batches = self.batches.borrow_mut();
        let Batch(batch) = &mut batches[usize::from(is_unfiltered)];
        batch.push(if batch.is_empty() { b'[' } else { b',' });
        batch.extend_from_slice(record.as_bytes());
        let is_full = batch.len() >= BATCH_BYTES;
        drop(batches);
        if is_full { self.flush() } else { Ok(()) }
    }

    /// Sends the records that wait.
    pub(super) fn flush(&self) -> Result<(), Failure> {
        for (Batch(mut batch), filter) in self.batches.take().into_iter().zip(["stored", "none"]) {
            if !batch.is_empty() {
                batch.push(b']');
                let path = format!("/api/v1/advisories/import?filter={filter}");
                let answer = self.client.post_bytes(&path, "application/json", batch)?;
                answer["remarks"]
                    .as_array()
                    .into_iter()
                    .flatten()
                    .for_each(|remark| note(&text(remark)));
            }
        }
        Ok(())
    }

    /// Records that all wanted records of a file are stored.
    pub(super) fn record_part(
        &self,
        feed: Feed,
        part: &str,
        as_of: Option<Timestamp>,
        filtered_out: &[(u16, u32)],
    ) -> Result<(), Failure> {
        self.flush()?;
        if self.filter()?.borrow().list.wants_products() {
            for some in self.left_out.take().into_products().chunks(PRODUCTS_PER_REQUEST) {
                self.client.post_bytes(
                    "/api/v1/advisories/products",
                    "application/json",
                    json!(some).to_string().into(),
                )?;
            }
        }
        let generation = self.filter()?.borrow().list.latest();
        self.date_part(feed, part, (generation, as_of), filtered_out)
    }

    /// Records the generation and date of a part.
    pub(super) fn date_part(
        &self,
        feed: Feed,
        part: &str,
        (generation, as_of): (u32, Option<Timestamp>),
        filtered_out: &[(u16, u32)],
    ) -> Result<(), Failure> {
        let cves: Vec<_> =
            filtered_out.iter().map(|(year, number)| format!("CVE-{year}-{number:04}")).collect();
        let as_of = as_of.unwrap_or_else(clock::now).to_rfc3339_millis();
        let body =
            json!({"generation": generation, "as_of": as_of, "filtered_out": cves}).to_string();
        let path = format!("{PATH}/{feed}/parts/{}", segment(part));
        self.client.put_text(&path, "application/json", body).map(drop)
    }
}
