//! Whether an instrument is in use. Values are only compared or tested for presence, and none is kept.
//!
//! The pump terms are those of IHE's Infusion Pump Event Communication (PCD-10).

use memchr::memmem;

use super::message::{Header, Message, Segment};
use crate::dissect::clue::tag;
use crate::dissect::{Clue, Use};

/// A pump in any other state, such as paused or keeping a vein open, has a patient.
const IDLE: [&[u8]; 5] = [b"not-infusing", b"standby", b"off", b"ready", b"idle"];

/// Rows about the instrument rather than a patient.
const TECHNICAL: [&[u8]; 8] = [
    b"MDC_ATTR_",
    b"MDC_DEV_",
    b"MDC_EVT_",
    b"MDC_ID_",
    b"MDC_MOC_",
    b"MDC_NCC_",
    b"MDC_REG_",
    b"MDC_TIME_",
];

/// What the OBX segments of one instrument show.
#[derive(Clone, Copy, Default)]
pub(super) struct Activity {
    is_pump: bool,
    /// Whether any channel infuses, by its status and by the event.
    status: Option<bool>,
    event: Option<bool>,
    channel: u32,
    has_value: bool,
}

impl Activity {
    pub(super) fn add(&mut self, name: &[u8], obx: Segment<'_>) {
        let has = |text: &[u8], part: &[u8]| memmem::find(text, part).is_some();
        if name.starts_with(b"MDC_ATTR_EVT_COND") {
            let event =
                obx.first(5).parts().find_map(|part| part.strip_prefix(b"MDC_EVT_PUMP_DELIV_"));
            self.event = event.map(|event| event == b"START").or(self.event);
            self.is_pump |= event.is_some();
        } else if name.windows(5).any(|part| part == b"_PUMP") {
            self.is_pump = true;
            let is_status = has(name, b"INFUSING_STATUS") || name.ends_with(b"PUMP_STAT");
            let status = obx.first(5).parts().find_map(|part| part.strip_prefix(b"pump-status-"));
            if let Some(status) = status.filter(|_| is_status) {
                self.status = self.status.max(Some(!IDLE.contains(&status)));
                // OBX-4 is device, module, channel and metric.
                let module =
                    obx.first(4).part(1).split(|byte| *byte == b'.').nth(1).unwrap_or_default();
                self.channel = tag(module) ^ tag(obx.first(18).part(1)).rotate_left(7);
            }
        } else if !self.has_value
            && !name.ends_with(b"_SETTING")
            && !TECHNICAL.iter().any(|start| name.starts_with(start))
        {
            let is_real =
                || obx.field(8).all(|flag| !matches!(flag.part(1), b"DEMO" | b"INV" | b"NAV"));
            self.has_value = !obx.first(5).is_empty() && obx.first(11).part(1) != b"X" && is_real();
        }
    }

    pub(super) fn absorb(&mut self, other: Self) {
        *self = Self {
            is_pump: self.is_pump || other.is_pump,
            status: self.status.max(other.status),
            event: self.event.max(other.event),
            channel: self.channel.max(other.channel),
            has_value: self.has_value || other.has_value,
        };
    }

    /// `None` for a message that says nothing either way, such as an alarm, or a pump's report without a status.
    pub(super) fn clue(
        self,
        message: &Message<'_>,
        header: &Header<'_>,
        is_device_message: bool,
        is_alone: bool,
    ) -> Option<Clue> {
        let kind = header.first(9);
        let is_result = matches!(kind.part(1), b"ORU" | b"OUL");
        let (sign, number) =
            match (self.status.or(self.event), self.event.is_some() || kind.part(2) == b"R42") {
                _ if !is_result => {
                    return matches!(kind.part(1), b"QBP" | b"QRY")
                        .then_some(Clue::Use(Use::Link, 0));
                }
                (Some(true), true) => (Use::InfusionStarted, self.channel),
                (Some(false), true) => (Use::InfusionStopped, self.channel),
                (Some(true), false) => (Use::Infusing, 0),
                (Some(false), false) => (Use::NotInfusing, 0),
                _ if self.is_pump || kind.part(2).starts_with(b"R4") => return None,
                _ if !self.has_value => (Use::Link, 0),
                _ if is_device_message => (Use::Measured, 0),
                _ if header.first(11).part(1) == b"Q" => (Use::Orders, 0),
                _ => (
                    Use::Orders,
                    if is_alone { message.segments(b"OBR").count() as u32 } else { 1 },
                ),
            };
        Some(Clue::Use(sign, number))
    }
}
