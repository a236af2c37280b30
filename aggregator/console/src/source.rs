//! A request together with the place for its answer, so that the console and the command line can each send it in their own way.

use serde::de::DeserializeOwned;

use crate::api::{Answer, Visitor};
use crate::prelude::*;

/// The count that reads every page of a list.
pub(crate) const ALL: usize = usize::MAX;

type Store<'a> = Box<dyn FnOnce(Answer) -> Result<(), Failure> + Send + 'a>;

pub(crate) struct Source<'a> {
    pub(crate) link: Link,
    /// For a list, the number of items to read.
    pub(crate) count: Option<usize>,
    store: Store<'a>,
}

impl<'a> Source<'a> {
    /// An answer that is not a list.
    pub(crate) fn one<T: DeserializeOwned + Send>(place: &'a mut T, link: Link) -> Self {
        let store = Box::new(|answer: Answer| answer.read().map(|answer| *place = answer));
        Self { link, count: None, store }
    }

    /// The first `count` items of a list.
    pub(crate) fn items<T: DeserializeOwned + Send>(
        place: &'a mut Vec<T>,
        link: Link,
        count: usize,
    ) -> Self {
        Self::list(link, count, |list| *place = list.data)
    }

    /// The same for a reader that needs the list's `meta` too.
    pub(crate) fn list<T: DeserializeOwned>(
        link: Link,
        count: usize,
        keep: impl FnOnce(List<T>) + Send + 'a,
    ) -> Self {
        Self { link, count: Some(count), store: Box::new(|answer| answer.read().map(keep)) }
    }

    pub(crate) fn store(self, answer: Answer) -> Result<(), Failure> {
        (self.store)(answer)
    }

    /// Sends the request as a visitor, and stores its answer.
    pub(crate) async fn fetch(self, visitor: &Visitor) -> Result<(), Failure> {
        let answer = match self.count {
            Some(count) => visitor.take_json(self.link, count).await?,
            None => visitor.get(self.link).await?,
        };
        (self.store)(Answer(answer))
    }
}
