//! How a patch of each kind changes an object. Pure: nothing here knows the store.

pub(crate) mod fields;
pub(crate) mod json;
pub(crate) mod lists;
pub(crate) mod ownership;
pub(crate) mod strategic;
