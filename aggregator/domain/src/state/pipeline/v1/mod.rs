//! The event pipeline of apply version 1. Frozen: released logs must replay to their digests.

mod equipment;
mod locate;
mod observe;
