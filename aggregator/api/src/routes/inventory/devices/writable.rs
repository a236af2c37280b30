//! The subject of a label or a note: a seen device or a listed unit.

use wardmesh_inventory::cmms::unseen::Unseen;

use crate::query::ErrorKind;
use crate::query::inventory::units::AnyDevice;
use crate::query::requester::Requester;
use crate::routes::prelude::*;

pub(super) enum Writable {
    /// The leader decides whether it exists, since this node may lag.
    Seen(DeviceId),
    Listed {
        unit: Box<Unseen>,
        /// The revision in its ETag.
        revision: u64,
    },
}

impl Writable {
    pub(super) async fn named(api: &Api, asked: &Asked, name: &str) -> Result<Self, Problem> {
        match api.resolve_device(asked, name).await {
            Err(error) if error.kind == ErrorKind::NotFound => {}
            found => return Ok(Self::Seen(found?)),
        }
        let AnyDevice { device, unseen } = api.resolve_any_device(asked, name).await?;
        let listed = |unit| Self::Listed { unit: Box::new(unit), revision: device.revision };
        Ok(unseen.map_or(Self::Seen(device.id), listed))
    }

    pub(super) fn id(&self) -> DeviceId {
        match self {
            Self::Seen(id) => *id,
            Self::Listed { unit, .. } => unit.id,
        }
    }

    /// The subject after a change.
    pub(super) async fn read(&self, api: &Api, asked: &Asked) -> Result<AnyDevice, Problem> {
        let reference = match self {
            Self::Seen(id) => id.to_string(),
            Self::Listed { unit, .. } => unit.reference(),
        };
        Ok(api.resolve_any_device(&Requester::new(asked.principal.clone()), &reference).await?)
    }
}
