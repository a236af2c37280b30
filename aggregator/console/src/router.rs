//! The routes that a page module declares.

use axum::routing::MethodRouter;

use crate::boxed::IntoBoxed;

/// A form that has the permission and the time limit of one API operation.
#[derive(Clone, Copy, Debug)]
pub struct OperationForm {
    /// The route of the form.
    pub path: &'static str,
    /// The operation's method and route, such as `POST /api/v1/captures`.
    pub operation: &'static str,
}

/// The state of an [`OperationForm`]'s handler. Only such a handler can read a file.
#[derive(Clone, Copy)]
pub(crate) struct Permitted;

#[derive(Default)]
pub(crate) struct Router {
    pub(crate) routes: axum::Router,
    pub(crate) forms: Vec<OperationForm>,
}

impl Router {
    pub(crate) fn new() -> Self {
        Self::default()
    }

    pub(crate) fn route(mut self, path: &str, methods: Methods) -> Self {
        self.routes = self.routes.route(path, methods.0);
        self
    }

    /// Adds a form that takes a file or waits for another system. The node checks the operation's permission before
    /// the form is read.
    pub(crate) fn form<A>(
        mut self,
        path: &'static str,
        handler: impl IntoBoxed<A, Permitted>,
        operation: &'static str,
    ) -> Self {
        self.forms.push(OperationForm { path, operation });
        self.route(path, Methods(axum::routing::post(handler.into_boxed()).with_state(Permitted)))
    }

    pub(crate) fn merge(mut self, other: Self) -> Self {
        self.routes = self.routes.merge(other.routes);
        self.forms.extend(other.forms);
        self
    }
}

/// The handlers of one route.
pub(crate) struct Methods(MethodRouter);

pub(crate) fn get<A>(handler: impl IntoBoxed<A, ()>) -> Methods {
    Methods(axum::routing::get(handler.into_boxed()))
}

pub(crate) fn post<A>(handler: impl IntoBoxed<A, ()>) -> Methods {
    Methods(MethodRouter::new()).post(handler)
}

impl Methods {
    pub(crate) fn post<A>(self, handler: impl IntoBoxed<A, ()>) -> Self {
        Self(self.0.post(handler.into_boxed()))
    }
}
