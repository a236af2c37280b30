//! The product's dissectors with somebody who looks over their shoulders: how many bytes they dealt with,
//! and what they were given.

use std::cell::{Cell, RefCell};
use std::sync::OnceLock;

use wardmesh_sensor::dissect::{
    Carrier, DISSECTORS, Dialogue, Dissector, Finder, Observations, Payload, Probe, Progress,
    StreamState,
};
use wardmesh_sensor::flow::Dissectors;

use crate::targets::dissect::Input;

thread_local! {
    /// Bytes that dissectors of this thread dealt with.
    static WORK: Cell<u64> = const { Cell::new(0) };
    /// What they read, as inputs of the fuzz target; `None` while nobody wants to know.
    static READ: RefCell<Option<Vec<Vec<u8>>>> = const { RefCell::new(None) };
}

/// One dissector, watched.
struct Watched(&'static dyn Dissector);

impl Dissector for Watched {
    fn protocol(&self) -> &'static str {
        self.0.protocol()
    }

    fn reads(&self, carrier: Carrier, first: u8) -> bool {
        self.0.reads(carrier, first)
    }

    /// A refusal looks at the first bytes only (`growth` holds that), any other answer at all.
    fn probe(&self, payload: &Payload<'_>) -> Probe {
        let probe = self.0.probe(payload);
        add(if probe == Probe::No { 1 } else { payload.bytes.len() });
        probe
    }

    fn salvage(&self, payload: &Payload<'_>, found: &mut Observations) {
        add(payload.bytes.len());
        self.0.salvage(payload, found);
    }

    fn finder(&self) -> Option<Finder> {
        self.0.finder()
    }

    fn dissect(&self, payload: &Payload<'_>, found: &mut Observations) -> Progress {
        self.record(payload, self.0.dissect(payload, found))
    }

    fn follow(
        &self,
        payload: &Payload<'_>,
        dialogue: &mut Dialogue,
        state: &mut StreamState,
        found: &mut Observations,
    ) -> Progress {
        self.record(payload, self.0.follow(payload, dialogue, state, found))
    }
}

impl Watched {
    fn record(&self, payload: &Payload<'_>, progress: Progress) -> Progress {
        let length = payload.bytes.len();
        add(match progress {
            Progress::Consumed(count) => count.min(length),
            Progress::NeedMore(_) | Progress::Malformed { .. } => length,
        });
        if let Progress::Consumed(count) = progress {
            let (dissector, carrier) = (self.0, payload.carrier);
            let (port, bytes) = (payload.source.port.unwrap_or(0), payload.bytes);
            let bytes = bytes.get(..count).unwrap_or(bytes);
            let read = || Input { dissector, carrier, step: 90, port, bytes }.write();
            READ.with_borrow_mut(|inputs| inputs.iter_mut().for_each(|inputs| inputs.push(read())));
        }
        progress
    }
}

fn add(count: usize) {
    WORK.set(WORK.get() + count as u64);
}

/// The watched ones, in the product's order.
pub(crate) fn dissectors() -> Dissectors {
    static WATCHED: OnceLock<Vec<&'static dyn Dissector>> = OnceLock::new();
    WATCHED.get_or_init(|| {
        let watched = |inner: &&'static dyn Dissector| -> &'static dyn Dissector {
            Box::leak(Box::new(Watched(*inner)))
        };
        DISSECTORS.iter().map(watched).collect()
    })
}

/// Bytes that dissectors dealt with since this thread last asked.
pub(crate) fn work() -> u64 {
    WORK.take()
}

/// What `doing` makes dissectors read, each message once.
pub(crate) fn read_by(doing: impl FnOnce()) -> Vec<Vec<u8>> {
    READ.set(Some(Vec::new()));
    doing();
    let mut inputs = READ.take().unwrap_or_default();
    inputs.sort();
    inputs.dedup();
    inputs
}
