//! The site's guest networks, which the spool keeps across restarts. The names that their hosts ask for never reach it.

use std::sync::Arc;

use wardmesh_common::guests::{GuestNetworks, hide_names, is_requested_name};
use wardmesh_common::id::SensorId;
use wardmesh_common::wire::v1::{self, BatchBuilder};

use super::{Spool, SpoolError};
use crate::batch::Archive;

/// The name of their mark.
const MARK: &[u8] = b"guest networks";

/// The networks in effect.
#[derive(Debug, Default)]
pub(super) struct Guests {
    networks: Arc<GuestNetworks>,
    /// Whether a node has sent them since the start.
    is_current: bool,
}

impl Spool {
    fn stored_guests(&self) -> Result<GuestNetworks, SpoolError> {
        Ok(self.marks(MARK)?.pop().map_or_default(|(_, bytes)| GuestNetworks::decode(&bytes)))
    }

    pub(super) fn load_guests(&self) -> Result<(), SpoolError> {
        let networks = Arc::new(self.stored_guests()?);
        self.guests.send_replace(Guests { networks, is_current: false });
        Ok(())
    }

    /// Applies and stores the networks that a node has sent. A full spool stores them at a later session. Blocks.
    pub(crate) fn set_guests(&self, networks: GuestNetworks) -> Result<(), SpoolError> {
        let networks = Arc::new(networks);
        self.guests.send_replace(Guests { networks: Arc::clone(&networks), is_current: true });
        if self.stored_guests()? != *networks {
            self.commit(Vec::new(), vec![(MARK.to_vec(), Some(networks.encode()))])?;
        }
        Ok(())
    }

    /// Completes once a node has sent the networks.
    pub(crate) async fn knows_guests(&self) {
        // This handle is the sender, so the channel stays open.
        let _ = self.guests.subscribe().wait_for(|guests| guests.is_current).await;
    }

    /// The same events, without the names that guests ask for.
    pub(super) fn without_guests_names(&self, archive: Archive) -> Archive {
        let guests = Arc::clone(&self.guests.borrow().networks);
        rewritten(&archive, &guests).unwrap_or(archive)
    }
}

/// `None` if the archive has no such name.
fn rewritten(archive: &Archive, guests: &GuestNetworks) -> Option<Archive> {
    if guests.is_empty() {
        return None;
    }
    let batch = v1::open(&archive.bytes, archive.events).ok()?;
    let is_name = Vec::from_iter(batch.names.iter().map(|key| is_requested_name(key)));
    let has_name = |event: &v1::ArchivedEvent| {
        let mut keys = event.attributes.iter().map(|one| usize::from(one.key.to_native()));
        let mut ends = event.party().ip.into_iter().chain(event.peer().and_then(|peer| peer.ip));
        keys.any(|key| is_name.get(key) == Some(&true)) && ends.any(|ip| guests.contains(ip))
    };
    if !batch.events.iter().any(has_name) {
        return None;
    }
    let interfaces = Vec::from_iter(batch.interfaces.iter().map(|name| name.as_str().to_owned()));
    let mut builder = BatchBuilder::new(SensorId(batch.sensor), &interfaces);
    for mut event in (0..batch.events.len()).filter_map(|position| batch.event(position)) {
        hide_names(&mut event, |ip| guests.contains(ip));
        builder.push_owned(event);
    }
    let (bytes, events) = builder.finish().ok()?;
    Some(Archive { lane: archive.lane, bytes, events })
}
