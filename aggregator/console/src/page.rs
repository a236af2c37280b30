//! The context of one request: who asks, for which URL, and which sites they see.

use std::ops::Deref;

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use axum::http::{Method, StatusCode};
use axum::response::{self, IntoResponse, Redirect, Response};
use data_encoding::HEXLOWER;
use jiff::tz::TimeZone;
use serde::de::DeserializeOwned;
use sha2::{Digest, Sha256};
use wardmesh_common::wording;
use wardmesh_model::access::credentials::WhoAmI;
use wardmesh_model::system::faults::Faults;
use wardmesh_model::system::sites::SiteView;

use crate::api::Visitor;
use crate::prelude::*;
use crate::recovery::{Rejected, Submission};
use crate::{form, layout};

pub(crate) const ROWS_PER_PAGE: usize = 50;

/// Separates a confirmation from the number of its change. No name can contain it.
const UNDO: char = '\u{1f}';

/// The extractor of every handler. It dereferences to the [`Visitor`], which calls the API.
pub(crate) struct Page {
    visitor: Visitor,
    here: Link,
    /// Set for a `POST`, whose own URL cannot be returned to.
    submission: Option<Submission>,
    pub(crate) user: WhoAmI,
    pub(crate) sites: List<SiteView>,
    /// `None` if the visitor may not read them.
    pub(crate) faults: Option<Faults>,
    /// The confirmation of the change that led here.
    pub(crate) notice: Option<String>,
    /// The number of that change, if it can be undone.
    pub(crate) undo: Option<u64>,
    pub(crate) rejected: Option<Rejected>,
    /// The browser's time zone, which `shell.js` puts into a cookie.
    zone: String,
}

impl<S: Sync> FromRequestParts<S> for Page {
    type Rejection = Failure;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Failure> {
        let visitor = parts.extensions.get::<Visitor>().cloned();
        let mut visitor = visitor
            .ok_or_else(|| Failure::new(StatusCode::UNAUTHORIZED, "You are not signed in."))?;
        let url = Link::of(&parts.uri);
        let notice = url.value("done").split_once('.');
        let notice = notice.filter(|(tag, text)| *tag == notice_tag(&visitor, text));
        let notice = notice.map(|(_, text)| {
            text.split_once(UNDO).map_or((text, None), |(text, number)| (text, number.parse().ok()))
        });
        let user = visitor.get(Link::api("/whoami")).await?;
        let sites = visitor.all(Link::api("/sites")).await?;
        // A handler that writes must also read its own changes.
        visitor.is_caught_up = parts.method.is_safe();
        Ok(Self {
            user,
            sites,
            faults: visitor.optional(Link::api("/faults")).await?,
            zone: zone(parts)
                .filter(|name| TimeZone::get(name).is_ok())
                .unwrap_or_default()
                .to_owned(),
            notice: notice.map(|(text, _)| text.to_owned()),
            undo: notice.and_then(|(_, number)| number),
            rejected: parts.extensions.get().cloned(),
            submission: parts.extensions.get().filter(|_| parts.method == Method::POST).cloned(),
            here: url.without("done"),
            visitor,
        })
    }
}

fn zone(parts: &Parts) -> Option<&str> {
    let cookies = parts.headers.get_all("cookie").into_iter().filter_map(|line| line.to_str().ok());
    cookies
        .flat_map(|line| line.split(';'))
        .find_map(|cookie| cookie.trim().strip_prefix("wardmesh-zone="))
}

/// Binds a confirmation to the session, so that a link from someone else cannot put words on a page.
fn notice_tag(visitor: &Visitor, text: &str) -> String {
    HEXLOWER.encode(&Sha256::digest(format!("{}\n{text}", visitor.csrf))[..8])
}

impl Deref for Page {
    type Target = Visitor;

    fn deref(&self) -> &Visitor {
        &self.visitor
    }
}

impl Page {
    /// A view that is rendered without a browser.
    pub(crate) async fn at(visitor: Visitor, url: &Link) -> Result<Self, Failure> {
        let request = axum::http::Request::get(url.to_string())
            .extension(visitor)
            .body(())
            .map_err(Failure::internal)?;
        Self::from_request_parts(&mut request.into_parts().0, &()).await
    }

    /// A query parameter, or `""`.
    pub(crate) fn query(&self, name: &str) -> &str {
        self.here.value(name)
    }

    /// This view's URL, at the first page of its list.
    pub(crate) fn here(&self) -> Link {
        self.here.clone().without("cursor")
    }

    /// The exact URL to return to: this view, or the one that the form was sent from.
    pub(crate) fn back(&self) -> Link {
        let form = self.submission.as_ref().and_then(|submission| submission.get());
        form.map_or_else(|| self.here.clone(), Form::origin)
    }

    /// The site chosen in the picker, or `""` for all.
    pub(crate) fn site(&self) -> &str {
        self.query("site")
    }

    /// A console URL that keeps the chosen site.
    pub(crate) fn link(&self, path: &'static str) -> Link {
        Link::console(path).with("site", self.site())
    }

    /// Copies the named query parameters, with all their values, to `link`.
    pub(crate) fn forward(&self, link: Link, names: &[&str]) -> Link {
        let pairs = self.here.pairs().filter(|(name, _)| names.contains(name));
        pairs.fold(link, |link, (name, value)| link.and(name, value))
    }

    /// Reads an answer in the browser's time zone, or in UTC if the node does not know that zone.
    pub(crate) fn get_zoned<T: DeserializeOwned>(
        &self,
        link: Link,
    ) -> impl Future<Output = Result<T, Failure>> {
        self.get(link.with("tz", &self.zone))
    }

    /// Reads the page of a list that this view's `cursor` names.
    pub(crate) fn list<T: DeserializeOwned>(
        &self,
        link: Link,
    ) -> impl Future<Output = Result<List<T>, Failure>> {
        self.take(link.with("cursor", self.query("cursor")), ROWS_PER_PAGE)
    }

    /// The display name of a site.
    pub(crate) fn site_title<'a>(&'a self, id: &'a (impl AsRef<str> + ?Sized)) -> &'a str {
        let id = id.as_ref();
        self.site_options().find(|(own, _)| *own == id).map_or(id, |(_, title)| title)
    }

    /// A sentence of the API with its sites' names and readable times.
    pub(crate) fn prose(&self, text: &str) -> String {
        wording::prose(text, |id| {
            self.site_options().find(|(own, _)| *own == id).map(|(_, title)| title)
        })
    }

    /// [`Self::prose`] for a policy's warnings.
    pub(crate) fn all_prose(&self, texts: &[String]) -> Vec<String> {
        texts.iter().map(|text| ui::policy_warning(&self.prose(text))).collect()
    }

    /// The display names of sites, separated by commas.
    pub(crate) fn site_titles(&self, ids: &[impl AsRef<str>]) -> String {
        ids.iter().map(|id| self.site_title(id)).collect::<Vec<_>>().join(", ")
    }

    /// The visitor's sites as options of a select.
    pub(crate) fn site_options(&self) -> impl Iterator<Item = (&str, &str)> {
        self.sites.data.iter().map(|site| (site.id.as_str(), site.title.or_text(site.id.as_str())))
    }

    /// Whether to offer an operation, such as `may("PATCH", "/devices/{id}")`. The API enforces the permission.
    pub(crate) fn may(&self, method: &str, route: &str) -> bool {
        let operation = format!("{method} /api/v1{route}");
        self.user.operations.contains(&operation)
    }

    /// A form that makes a change. If its handler fails, this view returns with the error and the input.
    pub(crate) fn form(&self, action: Link, body: Html) -> Html {
        html! { form.form method="post" action=(action) { (self.form_state()) (body) } }
    }

    /// A form for an [`Upload`].
    pub(crate) fn upload_form(&self, action: Link, body: Html) -> Html {
        html! {
            form.form method="post" action=(action) enctype="multipart/form-data" { (self.form_state()) (body) }
        }
    }

    /// The hidden fields that every `POST` form needs.
    pub(crate) fn form_state(&self) -> Html {
        html! { (ui::hidden(form::CSRF, &self.csrf)) (ui::hidden(form::ORIGIN, self.back())) }
    }

    /// A filter bar that sets the query parameters `names` and keeps the others. `forms.js` sends it at each change.
    pub(crate) fn filters(&self, names: &[&str], body: Html) -> Html {
        html! {
            form.filters.live method="get" action=(self.here.path()) {
                @for (name, value) in self.here().pairs().filter(|(name, _)| !names.contains(name)) {
                    (ui::hidden(name, value))
                }
                button.small.toggle type="button" aria-expanded="false" data-toggle { "Filters" }
                (body)
                button.apply { "Apply" }
            }
        }
    }

    /// The whole document around `body`.
    pub(crate) fn render(&self, heading: impl Into<Heading>, body: Html) -> Reply {
        Ok(response::Html(crate::direction::isolated(
            layout::frame(self, &heading.into(), &body).into_string(),
        ))
        .into_response())
    }

    /// Like [`Self::done`], with the API's own words and an offer to undo, if it has them.
    pub(crate) async fn changed(&self, to: Link, otherwise: &str) -> Reply {
        match self.undoable().await {
            Some(change) => self.done(to, &format!("{}.{UNDO}{}", change.summary, change.id)),
            None => self.done(to, otherwise),
        }
    }

    /// Whether one page of a list has all of its items.
    pub(crate) fn shows_all<T>(&self, list: &List<T>) -> bool {
        self.query("cursor").is_empty() && list.page.next.is_none()
    }

    /// The browser's time zone.
    pub(crate) fn zone(&self) -> &str {
        &self.zone
    }

    /// Redirects to another page of the console, with this view's query.
    pub(crate) fn redirect(&self, to: Link) -> Response {
        let to = self.here.pairs().fold(to, |to, (name, value)| to.and(name, value));
        Redirect::to(&to.to_string()).into_response()
    }

    /// Redirects after a change and shows `message` there.
    pub(crate) fn done(&self, to: Link, message: &str) -> Reply {
        let message = message.trim();
        let notice =
            (!message.is_empty()).then(|| format!("{}.{message}", notice_tag(self, message)));
        Ok(Redirect::to(&to.with("done", notice.unwrap_or_default()).to_string()).into_response())
    }
}
