//! Saved views.

use serde::{Deserialize, Serialize};

use crate::ToSchema;
#[cfg(feature = "testkit")]
use crate::choices::Listings;
use crate::members::Time;
use crate::sets::{Listing, SinkType, Topic};

/// The settings of a view.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewView {
    /// What it shows.
    #[schema(value_type = Listings, inline)]
    pub list: String,
    /// The list's filters, `sort` and `columns`, as a URL's query.
    #[serde(default)]
    pub query: String,
    /// Show it to other users. Each sees only the rows of their own sites.
    #[serde(default)]
    pub shared: bool,
    /// A sink with the topic `views`, for `every` and `notify`.
    pub sink: Option<String>,
    /// Send it every `day`, or on a weekday such as `monday`.
    pub every: Option<String>,
    /// Hour of the delivery. Defaults to 7.
    pub hour: Option<u8>,
    /// IANA time zone of that hour. Defaults to UTC.
    pub tz: Option<String>,
    /// Notify when a device enters the view.
    #[serde(default)]
    pub notify: bool,
}

/// A saved view.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = SavedView)]
pub struct ViewView {
    /// Unique name.
    pub name: String,
    /// `devices`, `findings` or `report`.
    #[schema(value_type = String, example = "devices")]
    pub list: Listing,
    /// Filters, order and columns.
    pub query: String,
    /// Who saved it.
    pub owner: String,
    /// Whether other users see it.
    pub shared: bool,
    /// Whether the caller may remove it. Deliveries are shown only then.
    pub editable: bool,
    /// The sink of its deliveries.
    pub sink: Option<String>,
    /// Its schedule, such as `Mon 07:00 Europe/Berlin`.
    pub schedule: Option<String>,
    /// Whether it notifies when a device enters it.
    pub notify: bool,
    /// Time of the latest scheduled delivery.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub sent_at: Option<Time>,
    /// Why it is not being delivered.
    pub error: Option<String>,
}

/// A sink that carries work items or views.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct WorkSink {
    /// Its name.
    pub name: String,
    /// Its type, such as `email`.
    #[serde(rename = "type")]
    #[schema(value_type = String, example = "webhook")]
    pub kind: SinkType,
    /// Which of the topics `work`, `views` and `assignments` it has.
    #[schema(value_type = Vec<String>)]
    pub topics: Vec<Topic>,
}
