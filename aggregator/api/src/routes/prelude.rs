//! What every route needs to parse a request, read or write, and answer.

pub(crate) use crate::Api;
pub(crate) use crate::http::body::Body;
pub(crate) use crate::http::consistency::{ReadParameters, applied_at};
pub(crate) use crate::http::operation::operations;
pub(crate) use crate::http::page::{FullPageParameters, ListRequest, PageParameters};
pub(crate) use crate::http::parameters::Asked;
pub(crate) use crate::http::problem::{Problem, Reply, kinds};
pub(crate) use crate::http::propose::commit;
pub(crate) use crate::query::aside;
pub(crate) use crate::query::consistency::WAIT_DEFAULT;
pub(crate) use crate::query::format::{time, time_of};
pub(crate) use crate::query::parameters::Parameters;
pub(crate) use crate::query::propose::{decided, reason};
pub(crate) use crate::query::view::View;
pub(crate) use axum::Json;
pub(crate) use axum::extract::Path;
pub(crate) use axum::http::StatusCode;
pub(crate) use axum::response::{IntoResponse, Response};
pub(crate) use serde::{Deserialize, Serialize};
pub(crate) use wardmesh_common::id::{DeviceId, SiteId};
pub(crate) use wardmesh_common::time::Timestamp;
pub(crate) use wardmesh_describe::describe;
pub(crate) use wardmesh_domain::state::intents::Intent;
pub(crate) use wardmesh_model::envelope::Consistency;
pub(crate) use wardmesh_model::envelope::List;
