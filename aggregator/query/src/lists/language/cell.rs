//! The values that one row has in one field.

use std::borrow::Cow;
use std::ops::Deref;

use wardmesh_common::id::DeviceId;
use wardmesh_common::time::Timestamp;

#[derive(Clone, Debug, PartialEq)]
pub enum Value<'a> {
    Text(Cow<'a, str>),
    /// Another spelling, or a wider word. Filters match it, and nothing shows it.
    Alias(Cow<'a, str>),
    Number(f64),
    Time(Timestamp),
    /// A related device. If the reader may see it, its name replaces the cell's texts.
    Device(DeviceId),
}

impl Value<'_> {
    fn is_empty(&self) -> bool {
        matches!(self, Self::Text(text) | Self::Alias(text) if text.is_empty())
    }
}

/// Most cells have one value, which needs no allocation.
#[derive(Clone, Debug, Default)]
pub enum Cell<'a> {
    #[default]
    Empty,
    One(Value<'a>),
    Many(Vec<Value<'a>>),
}

impl<'a> Cell<'a> {
    fn push(&mut self, value: Value<'a>) {
        match self {
            _ if value.is_empty() => {}
            Self::Empty => *self = Self::One(value),
            Self::One(first) => *self = Self::Many(vec![first.clone(), value]),
            Self::Many(all) => all.push(value),
        }
    }

    /// Adds values.
    #[must_use]
    pub fn and(mut self, values: impl IntoIterator<Item = impl Into<Value<'a>>>) -> Self {
        for value in values {
            self.push(value.into());
        }
        self
    }

    /// Adds [aliases](Value::Alias).
    #[must_use]
    pub fn also(self, aliases: impl IntoIterator<Item = impl Into<Cow<'a, str>>>) -> Self {
        self.and(aliases.into_iter().map(|text| Value::Alias(text.into())))
    }

    pub fn shown(&self) -> impl Iterator<Item = &Value<'a>> {
        self.iter().filter(|value| !matches!(value, Value::Alias(_) | Value::Device(_)))
    }

    pub fn devices(&self) -> impl Iterator<Item = DeviceId> {
        self.iter().filter_map(|value| if let Value::Device(id) = value { Some(*id) } else { None })
    }
}

impl<'a> Deref for Cell<'a> {
    type Target = [Value<'a>];

    fn deref(&self) -> &[Value<'a>] {
        match self {
            Self::Empty => &[],
            Self::One(only) => std::slice::from_ref(only),
            Self::Many(all) => all,
        }
    }
}

impl<'a, V: Into<Value<'a>>> FromIterator<V> for Cell<'a> {
    fn from_iter<I: IntoIterator<Item = V>>(values: I) -> Self {
        Self::Empty.and(values)
    }
}

impl<'a, V: Into<Value<'a>>> From<Option<V>> for Cell<'a> {
    #[inline]
    fn from(value: Option<V>) -> Self {
        value.map(Into::into).filter(|value| !value.is_empty()).map_or(Self::Empty, Self::One)
    }
}

macro_rules! conversions {
    ($life:lifetime; $($name:ident: $type:ty => $value:expr;)*) => {$(
        impl<$life> From<$type> for Value<$life> {
            fn from($name: $type) -> Self {
                $value
            }
        }

        impl<$life> From<$type> for Cell<$life> {
            fn from(value: $type) -> Self {
                Some(value).into()
            }
        }
    )*};
}

conversions! {
    'a;
    text: &'a str => Self::Text(text.into());
    text: &'a String => Self::Text(text.into());
    text: String => Self::Text(text.into());
    flag: bool => Self::Text(if flag { "yes" } else { "no" }.into());
    number: f64 => Self::Number(number);
    number: u64 => Self::Number(number as f64);
    number: usize => Self::Number(number as f64);
    number: u16 => Self::Number(number.into());
    at: Timestamp => Self::Time(at);
    id: DeviceId => Self::Device(id);
}
