//! Answers a query from the segments and the memtables, as they were at one instant.

use std::io;
use std::ops::Deref;
use std::sync::Arc;

use wardmesh_common::id::{SiteId, TenantId};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::State;

use super::Rollups;
use super::merged::{Failure, MERGED_MAX, Merged, Wanted};
use super::record::{Body, Key, subject};
use super::row::{Counts, DAY, Grain, HOUR, Query, Row, Scanned, floor, hour_bit};
use super::segment::{Segment, is_damage};
use super::selection::{CHUNK, Selection};

impl Rollups {
    /// Visits the flow rows of a query in no particular order. Leaves out behaviour rows. Blocks.
    ///
    /// `state` is called repeatedly. Each guard that it returns is dropped before `visit` runs.
    ///
    /// # Errors
    /// A file cannot be read. A damaged one is set aside, so that later queries skip it.
    pub fn scan<S: Deref<Target = State>>(
        &self,
        query: &Query,
        state: impl Fn() -> S,
        visit: impl FnMut(&Row),
    ) -> io::Result<Scanned> {
        self.scan_where(query, state, |row| row.behaviour().is_none(), visit)
    }

    /// Like [`Self::scan`], for the flows and [behaviours](Row::behaviour) that `is_wanted`
    /// accepts. The filter runs before a row's ends are resolved to devices.
    ///
    /// # Errors
    /// As for [`Self::scan`].
    pub fn scan_where<S: Deref<Target = State>>(
        &self,
        query: &Query,
        state: impl Fn() -> S,
        is_wanted: impl Fn(&Row) -> bool,
        mut visit: impl FnMut(&Row),
    ) -> io::Result<Scanned> {
        // If the cluster's clock was ever set back, leave out flows dated more than an hour ahead,
        // which would look like the latest traffic.
        let times = state().times();
        let present = (times.setbacks > 0).then(|| times.later().plus(HOUR));
        let query = &Query { until: query.until.into_iter().chain(present).min(), ..query.clone() };
        let selection = Selection::of(query, &state);
        self.scan_stored(query, selection.subjects(), &mut |rows| {
            rows.retain(&is_wanted);
            let held = state();
            rows.retain_mut(|row| selection.resolve(&held, row));
            drop(held);
            rows.iter().for_each(&mut visit);
        })
    }

    /// The first hour for which the rollups hold traffic of a site. Reads no file.
    pub fn first_hour(&self, tenant: &TenantId, site: &SiteId) -> Option<Timestamp> {
        let place = (tenant.clone(), site.clone());
        let contents = self.contents.lock();
        let segments = contents.stored.segments.iter().filter(|one| !one.footer.is_usage);
        let stored =
            segments.filter_map(|one| Some((one.footer.day, *one.footer.hours.get(&place)?)));
        let days = contents.memtables().filter_map(|table| table.first_day(&place)).chain(stored);
        days.map(|(day, hours)| day.plus(HOUR * hours.trailing_zeros())).min()
    }

    fn scan_stored(
        &self,
        query: &Query,
        subjects: Option<&[u32]>,
        visit: &mut dyn FnMut(&mut Vec<Row>),
    ) -> io::Result<Scanned> {
        let contents = self.contents.lock();
        let stored = Arc::clone(&contents.stored);
        let gap = contents.gap(stored.settled);
        let cursor = gap.as_ref().map_or(contents.next, |gap| gap.start).saturating_sub(1);
        let mut scanned = Scanned { cursor, is_rebuilding: gap.is_some(), ..Scanned::default() };
        let recent: Vec<_> =
            contents.memtables().map(|table| table.select(query, subjects)).collect();
        contents
            .memtables()
            .flat_map(|table| table.hours())
            .for_each(|hours| cover(&mut scanned, query, hours));
        drop(contents);
        let mut rows = Vec::new();
        let mut emit = |row: Row| {
            rows.push(Row { from: floor(row.counts.first, query.grain.step()), ..row });
            if rows.len() == CHUNK {
                visit(&mut rows);
                rows.clear();
            }
        };
        let mut segments: Vec<&Segment> = stored.segments.iter().map(Arc::as_ref).collect();
        segments.retain(|one| !one.footer.is_usage && query.overlaps(one.footer.day, DAY));
        for Segment { footer, .. } in &segments {
            footer
                .hours
                .iter()
                .for_each(|(site, hours)| cover(&mut scanned, query, (site, footer.day, *hours)));
        }
        segments.retain(|Segment { footer, .. }| {
            footer.index > query.changed_after && footer.hours.keys().any(|site| query.admits(site))
        });
        segments.sort_by_key(|segment| segment.footer.day);
        let days = segments.chunk_by(|one, other| one.footer.day == other.footer.day);
        for parts in days.flat_map(|day| day.chunks(MERGED_MAX)) {
            if let Err(Failure(segment, cause)) = read(parts, query, subjects, &mut emit) {
                if is_damage(&cause) {
                    self.discard(&mut *self.disk()?, segment, &cause)?;
                }
                return Err(cause);
            }
        }
        for (names, cells) in recent {
            cells.iter().for_each(|cell| emit(names.row(cell)));
        }
        visit(&mut rows);
        Ok(scanned)
    }
}

fn cover(
    scanned: &mut Scanned,
    query: &Query,
    (site, day, hours): (&(TenantId, SiteId), Timestamp, u32),
) {
    let active = (0..24).filter(|hour| hours >> hour & 1 == 1).map(|hour| day.plus(HOUR * hour));
    let mut active = active.filter(|hour| query.overlaps(*hour, HOUR)).peekable();
    if query.admits(site) && active.peek().is_some() {
        scanned.hours.entry(site.1.clone()).or_default().extend(active);
    }
}

/// Reads segments of one day together, so that each key is decoded, resolved and visited once.
/// Every segment must contain a site that the query admits.
fn read<'a>(
    segments: &[&'a Segment],
    query: &Query,
    subjects: Option<&[u32]>,
    emit: &mut dyn FnMut(Row),
) -> Result<(), Failure<'a>> {
    let sites = segments.iter().flat_map(|segment| segment.footer.hours.keys());
    let mut sites: Vec<_> = sites.filter(|site| query.admits(site)).map(|(_, site)| site).collect();
    sites.sort_unstable();
    sites.dedup();
    let wanted = subjects.map_or(Wanted::SitesOf(query), Wanted::Subjects);
    let mut merged = Merged::open(segments.iter().copied(), wanted)?;
    let mut site = 0;
    while let Some(records) = merged.advance()? {
        let is_old = |body| Body::index_of(body).is_some_and(|index| index <= query.changed_after);
        let mut changed = records.bodies().filter(|(_, body)| !is_old(*body)).peekable();
        if changed.peek().is_none() {
            continue;
        }
        let damaged = || Failure::damaged(records.segment);
        let key = Key::read(records.key).ok_or_else(damaged)?;
        let has =
            |wanted: &[u32]| key.ends.iter().any(|end| wanted.binary_search(&subject(end)).is_ok());
        if !subjects.is_none_or(has) || key.tenant != query.tenant.as_str() {
            continue;
        }
        // Keys are sorted by site, so the site is usually the same as the previous key's.
        if sites[site].as_str() != key.site {
            let Ok(other) = sites.binary_search_by_key(&key.site, |site| site.as_str()) else {
                continue;
            };
            site = other;
        }
        let mut day = key.empty_row(sites[site].clone()).ok_or_else(damaged)?;
        for (segment, body) in changed {
            let body =
                Body::read(body, segment.footer.day).ok_or_else(|| Failure::damaged(segment))?;
            add(&mut day, &body, query, emit);
        }
        if day.counts != Counts::default() {
            emit(day);
        }
    }
    Ok(())
}

/// Adds the cells of `body` that match the query's time range to the row `day`. At a finer grain,
/// emits one row for each such cell instead.
fn add(day: &mut Row, body: &Body<'_>, query: &Query, emit: &mut dyn FnMut(Row)) {
    if query.grain == Grain::RemoteAccess && day.remote_tool().is_none() {
        return;
    }
    let cells = body.cells().map(|(_, cell)| cell).filter(|cell| query.includes(cell));
    if query.grain != Grain::Day {
        cells.for_each(|counts| emit(Row { hours: hour_bit(counts.first), counts, ..day.clone() }));
    } else if query.since > Some(body.total.first)
        || query.until.is_some_and(|until| until <= body.total.last)
    {
        for cell in cells {
            day.hours |= hour_bit(cell.first);
            day.counts.add(&cell);
        }
    } else {
        day.hours |= body.hours;
        day.counts.add(&body.total);
    }
}
