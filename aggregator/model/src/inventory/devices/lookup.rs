//! The device classes.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::ToSchema;

/// The valid values of the `class` filter.
#[derive(Deserialize, Serialize, ToSchema)]
pub struct DeviceClasses {
    /// The classes that a pack defines or a device has, and `unknown`.
    pub classes: BTreeSet<String>,
}
