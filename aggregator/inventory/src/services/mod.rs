//! Knowledge about network services, which both detection and segmentation use.

pub mod administration;
pub mod call;
pub mod protocols;

pub mod needs;
