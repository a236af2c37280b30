//! The only extractors of request bodies. Both verify the CSRF token.

use axum::body::Bytes;
use axum::extract::multipart::MultipartError;
use axum::extract::{FromRequest, Multipart, Request};
use axum::http::{Extensions, StatusCode};
use sha2::{Digest, Sha256};
use url::form_urlencoded;

use crate::api::Visitor;
use crate::prelude::*;
use crate::recovery::Submission;
use crate::router::Permitted;

pub(crate) const CSRF: &str = "csrf";
/// The field that holds the URL of the view with the form.
pub(crate) const ORIGIN: &str = "return_to";
/// The API applies its own, lower limits to what is passed on.
pub(crate) const BODY_BYTES_MAX: usize = 96 << 20;

/// Far more than the rows of any page.
const FIELDS_MAX: usize = 4_096;

/// The fields of a submitted form.
#[derive(Clone)]
pub(crate) struct Form(Vec<(String, String)>);

impl Form {
    /// A field without surrounding white space, or `""`.
    pub(crate) fn get(&self, name: &str) -> &str {
        self.all(name).first().copied().unwrap_or_default()
    }

    /// A field, unless it is empty.
    pub(crate) fn optional(&self, name: &str) -> Option<&str> {
        self.all(name).first().copied()
    }

    /// The non-empty values of a repeated field.
    pub(crate) fn all(&self, name: &str) -> Vec<&str> {
        let values = self.pairs().filter(|(own, _)| *own == name).map(|(_, value)| value.trim());
        values.filter(|value| !value.is_empty()).collect()
    }

    pub(crate) fn pairs(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().map(|(name, value)| (name.as_str(), value.as_str()))
    }

    pub(crate) fn origin(&self) -> Link {
        Link::named(self.get(ORIGIN))
    }

    fn verified(self, extensions: &Extensions) -> Result<Self, Failure> {
        if self.0.len() > FIELDS_MAX {
            return Err(Failure::new(
                StatusCode::PAYLOAD_TOO_LARGE,
                format!("The form has more than {FIELDS_MAX} fields."),
            ));
        }
        // Comparing digests keeps the time independent of the token.
        let sent = self.optional(CSRF).map(Sha256::digest);
        if extensions
            .get::<Visitor>()
            .is_none_or(|visitor| sent != Some(Sha256::digest(&visitor.csrf)))
        {
            let detail = "This form belongs to another session. Reload the page and send it again.";
            return Err(Failure::new(StatusCode::FORBIDDEN, detail));
        }
        if let Some(submission) = extensions.get::<Submission>() {
            submission.get_or_init(|| self.clone());
        }
        Ok(self)
    }
}

impl<S: Send + Sync> FromRequest<S> for Form {
    type Rejection = Failure;

    async fn from_request(request: Request, _: &S) -> Result<Self, Failure> {
        let (parts, body) = request.into_parts();
        let bytes = axum::body::to_bytes(body, 4 << 20).await.map_err(|_| {
            Failure::new(StatusCode::PAYLOAD_TOO_LARGE, "The form is incomplete or exceeds 4 MiB.")
        })?;
        Self(form_urlencoded::parse(&bytes).into_owned().take(FIELDS_MAX + 1).collect())
            .verified(&parts.extensions)
    }
}

/// A form with one file. `bytes` is empty if none was chosen. Register its handler with [`Router::form`].
pub(crate) struct Upload {
    pub(crate) form: Form,
    pub(crate) file_name: String,
    pub(crate) bytes: Bytes,
}

impl FromRequest<Permitted> for Upload {
    type Rejection = Failure;

    async fn from_request(request: Request, state: &Permitted) -> Result<Self, Failure> {
        let extensions = request.extensions().clone();
        let parts = Multipart::from_request(request, state).await;
        let mut parts = parts.map_err(|error| Failure::invalid(error.body_text()))?;
        let (mut fields, mut file_name, mut bytes) = (Vec::new(), String::new(), Bytes::new());
        while fields.len() <= FIELDS_MAX
            && let Some(part) = parts.next_field().await.map_err(unreadable)?
        {
            match part.file_name() {
                Some(_) if !bytes.is_empty() => {
                    return Err(Failure::invalid("Upload one file at a time."));
                }
                Some(name) => {
                    file_name = name.to_owned();
                    bytes = part.bytes().await.map_err(unreadable)?;
                }
                None => {
                    let name = part.name().unwrap_or_default().to_owned();
                    fields.push((name, part.text().await.map_err(unreadable)?));
                }
            }
        }
        Ok(Self { form: Form(fields).verified(&extensions)?, file_name, bytes })
    }
}

fn unreadable(error: MultipartError) -> Failure {
    let detail = match error.status() {
        StatusCode::PAYLOAD_TOO_LARGE => {
            format!("The upload exceeds {} MiB.", BODY_BYTES_MAX >> 20)
        }
        _ => format!("The upload could not be read: {}", error.body_text()),
    };
    Failure::new(error.status(), detail)
}
