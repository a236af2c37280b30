//! Carries matches over to the next catalogue, so that a feed update evaluates only the advisories that it changed.

use std::collections::HashMap;
use std::sync::Arc;

use parking_lot::Mutex;

use super::recorded::index::Names;
use super::{Advised, Part, Software};

/// The previous catalogue's results.
#[derive(Debug, Default)]
pub(super) struct Carried {
    /// Each is taken out when its software is matched again.
    parts: Mutex<HashMap<Software, Arc<Part>>>,
    /// The previous position of each advisory that is unchanged.
    positions: Vec<Option<u32>>,
}

/// The previous matches of one software.
pub(super) struct Earlier<'a> {
    pub(super) part: Arc<Part>,
    positions: &'a [Option<u32>],
}

impl Carried {
    /// Both lists of advisories are sorted by ID.
    pub(super) fn new(
        parts: HashMap<Software, Arc<Part>>,
        old: &[Advised],
        new: &[Advised],
    ) -> Self {
        let mut old = (0..).zip(old).peekable();
        let positions = new.iter().map(|advised| {
            while old.next_if(|(_, one)| one.notice.id < advised.notice.id).is_some() {}
            old.next_if(|(_, one)| one.matches_like(advised)).map(|(at, _)| at)
        });
        Self { parts: Mutex::new(parts), positions: positions.collect() }
    }

    /// `None` if the software is new, other keys name it now, or the advisory with its newest fix has changed.
    pub(super) fn take(&self, software: &Software, names: &Names) -> Option<Earlier<'_>> {
        let part = self.parts.lock().remove(software)?;
        let has_fix = part.fixed_by.is_none() || self.positions.contains(&part.fixed_by);
        (has_fix && part.names == *names).then_some(Earlier { part, positions: &self.positions })
    }
}

impl Earlier<'_> {
    /// The previous position of an advisory whose result still holds. The one with the newest fix is evaluated again, to compare versions.
    pub(super) fn position(&self, at: u32) -> Option<u32> {
        self.positions[at as usize].filter(|old| Some(*old) != self.part.fixed_by)
    }
}
