//! The roles and titles in a DICOM association (PS3.8 section 9.3).

use super::evidence::{Field, Saying};
use super::source::Source;

/// What the roles and proposals of one association PDU say of its sender.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Association<'a> {
    /// `dicom.role` is `scu`: the sender asks.
    pub(super) requests: bool,
    /// `dicom.result` is `accepted`: the sender answers and agrees.
    pub(in crate::state) accepts: bool,
    /// `dicom.calling_ae`.
    pub(in crate::state) calling: &'a str,
    /// `dicom.called_ae`.
    pub(super) called: &'a str,
}

impl<'a> Association<'a> {
    /// The sender's own title. A refusal says nothing of who is refused.
    pub(in crate::state) fn title(&self) -> Option<Saying<'a>> {
        let (source, value) = match (self.requests, self.accepts) {
            (true, _) => (Source::known(&"dicom.calling_ae"), self.calling),
            (false, true) => (Source::known(&"dicom.called_ae"), self.called),
            (false, false) => return None,
        };
        Some(Saying { field: Field::AeTitle, value, source, weight: 900 })
    }
}
