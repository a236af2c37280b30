//! Handlers without their types.
//!
//! Axum compiles its extraction and its service stack for each handler. For a boxed one, it compiles the extraction
//! once for each list of arguments, and the stack once.

use std::sync::Arc;

use axum::extract::{FromRequest, FromRequestParts, Request};
use axum::handler::Handler;
use axum::response::{IntoResponse, Response};
use futures::FutureExt;
use futures::future::BoxFuture;

type Pending = BoxFuture<'static, Response>;

/// A handler for a router with the state `S`.
#[derive(Clone)]
pub struct Boxed<S>(Arc<dyn Fn(Request, S) -> Pending + Send + Sync>);

impl<S: Clone + Send + Sync + 'static> Handler<(), S> for Boxed<S> {
    type Future = Pending;

    fn call(self, request: Request, state: S) -> Pending {
        (self.0)(request, state)
    }
}

/// An async function whose arguments are extractors. `Arguments` only keeps the implementations apart.
pub trait IntoBoxed<Arguments, S> {
    /// Erases the function's type.
    fn into_boxed(self) -> Boxed<S>;
}

impl<F, Answer, S> IntoBoxed<(), S> for F
where
    F: FnOnce() -> Answer + Clone + Send + Sync + 'static,
    Answer: Future<Output: IntoResponse> + Send + 'static,
{
    fn into_boxed(self) -> Boxed<S> {
        Boxed(Arc::new(move |_, _| self.clone()().map(IntoResponse::into_response).boxed()))
    }
}

macro_rules! with_arguments {
    ($extracting:ident: $($part:ident $Part:ident),*) => {
        impl<F, Answer, S, M, $($Part,)* Last> IntoBoxed<(M, $($Part,)* Last), S> for F
        where
            F: FnOnce($($Part,)* Last) -> Answer + Clone + Send + Sync + 'static,
            Answer: Future<Output: IntoResponse> + Send + 'static,
            S: Send + Sync + 'static,
            $($Part: FromRequestParts<S> + Send + 'static,)*
            Last: FromRequest<S, M> + Send + 'static,
        {
            fn into_boxed(self) -> Boxed<S> {
                $extracting::<S, M, $($Part,)* Last>(Arc::new(move |$($part,)* last| {
                    self.clone()($($part,)* last).map(IntoResponse::into_response).boxed()
                }))
            }
        }

        /// Not generic over the handler, so all handlers with these arguments share it.
        fn $extracting<S, M, $($Part,)* Last>(
            handler: Arc<dyn Fn($($Part,)* Last) -> Pending + Send + Sync>,
        ) -> Boxed<S>
        where
            S: Send + Sync + 'static,
            $($Part: FromRequestParts<S> + Send + 'static,)*
            Last: FromRequest<S, M> + Send + 'static,
        {
            let handler = move |$($part: $Part,)* last: Last| handler($($part,)* last);
            Boxed(Arc::new(move |request, state| {
                Handler::<(M, $($Part,)* Last), S>::call(handler.clone(), request, state)
            }))
        }
    };
}

with_arguments!(extracting_1:);
with_arguments!(extracting_2: a A);
with_arguments!(extracting_3: a A, b B);
with_arguments!(extracting_4: a A, b B, c C);
with_arguments!(extracting_5: a A, b B, c C, d D);
