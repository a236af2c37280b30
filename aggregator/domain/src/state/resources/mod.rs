//! Configuration that operators manage.

pub mod contacts;
pub mod credentials;
#[allow(missing_docs)]
pub mod drills;
pub mod packs;
pub mod remote_access;
#[allow(missing_docs)]
pub mod risk_history;
pub mod segmentation;
pub mod sessions;
pub mod shipped;
pub(super) mod v1;
pub mod weights;
