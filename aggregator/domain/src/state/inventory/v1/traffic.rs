//! Records one event for its device: traffic, service and evidence.

use wardmesh_common::event::EventKind;
use wardmesh_common::net::is_public;
use wardmesh_common::time::Timestamp;
use wardmesh_common::wire::v1::{ArchivedEvent, Batched};

use crate::state::inventory::batch_keys::Words;
use crate::state::inventory::devices::Device;
use crate::state::inventory::evidence::{Field, Origin, Saying};
use crate::state::inventory::source::Source;
use crate::state::inventory::track::Spoken;
use crate::state::inventory::v1::dicom;

impl Device {
    /// Takes an event in; true where it may be found by something else than before.
    pub(in crate::state) fn hear(
        &mut self,
        (words, batch, event): (&Words<'_>, Batched<'_>, &ArchivedEvent),
        served: &[String],
        origin: Origin,
        now: Timestamp,
    ) -> bool {
        if note_traffic(self, words, batch, event, origin) {
            self.stir(now);
        }
        let news = listen(self, words, event, served, origin);
        if news {
            self.stir(now);
            self.single = self.has_one_purpose();
        }
        news
    }
}

/// Counts an event's flow and notes its service; true where that is a new one.
fn note_traffic(
    device: &mut Device,
    words: &Words<'_>,
    batch: Batched<'_>,
    event: &ArchivedEvent,
    origin: Origin,
) -> bool {
    device.count_event(words, event, origin);
    // A signal names the service that it is about, and not always who serves.
    let service = event.service.as_ref().filter(|_| event.kind() != EventKind::Signal);
    let Some(service) = service else { return false };
    let port = service.port.as_ref().map(|port| port.to_native());
    let (transport, protocol) = (service.transport(), batch.protocol(event));
    let outside = is_outside(event);
    // The client's own port is another than that of the service, and higher, unless the sensor mistook one for the other.
    let peer = event.peer().and_then(|peer| peer.port);
    let serves = port.is_some() && peer > port;
    device.serve(Spoken { transport, port, protocol, serves, outside }, origin.at)
}

/// Whether a device of the site speaks to somebody on the internet.
pub(in crate::state) fn is_outside(event: &ArchivedEvent) -> bool {
    let peer = event.peer().and_then(|peer| peer.ip).filter(is_public);
    peer.is_some() && event.party().ip.is_some_and(|ip| !is_public(&ip))
}

/// Takes what an event says into a device's evidence; true where the best values may be others now.
pub(in crate::state) fn listen(
    device: &mut Device,
    words: &Words<'_>,
    event: &ArchivedEvent,
    served: &[String],
    origin: Origin,
) -> bool {
    let mut news = false;
    for attribute in event.attributes.iter() {
        let Some((source, says)) = words.reading(attribute.key.to_native()) else { continue };
        for value in attribute.values.iter() {
            says.iter().filter_map(|says| says.hear(source, value.as_str())).for_each(|saying| {
                news |= device.note(saying, origin);
            });
        }
    }
    let Some(association) = words.association(event) else { return news };
    if let Some(title) = association.title() {
        news |= device.note(title, origin);
    }
    let mut class = |field, value: &str, weight, source| {
        news |= device.note(Saying { field, value, source, weight }, origin);
    };
    if association.requests
        && let Some((value, weight)) = dicom::proposed(words.syntaxes(event))
    {
        class(Field::Class, value, weight, Source::known(&"dicom.abstract_syntax"));
    }
    if association.accepts {
        for modality in served {
            class(Field::Serves, modality, 900, Source::known(&"dicom.result"));
        }
        let (value, weight) = dicom::accepting(device.values(Field::Serves).len());
        let source = Source::known(&"dicom.result");
        news |= device.note(Saying { field: Field::Class, value, source, weight }, origin);
    }
    news
}
