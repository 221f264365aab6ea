//! Reads one JSON object into a derived struct and further fields, with the errors of one struct that has them all.

use std::fmt;
use std::marker::PhantomData;

use serde::de::{DeserializeSeed, Error, IntoDeserializer as _, MapAccess, Visitor};
use serde::{Deserialize, Deserializer};

/// The fields that the struct lacks.
pub(crate) trait Rest: Default {
    /// Takes the next value of `map`, which belongs to `field`.
    fn read<'de, A: MapAccess<'de>>(&mut self, field: &str, map: &mut A) -> Result<(), A::Error>;
}

/// `fields` are those of `R`. A field that is in neither part is an error.
pub(crate) fn deserialize<'de, D: Deserializer<'de>, T: Deserialize<'de>, R: Rest>(
    body: D,
    fields: Vec<&'static str>,
) -> Result<(T, R), D::Error> {
    body.deserialize_map(Parts(fields, PhantomData))
}

struct Parts<T, R>(Vec<&'static str>, PhantomData<(T, R)>);

impl<'de, T: Deserialize<'de>, R: Rest> Visitor<'de> for Parts<T, R> {
    type Value = (T, R);

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<(T, R), A::Error> {
        let mut rest = R::default();
        let own =
            T::deserialize(Splitter { map, own: &[], known: self.0, seen: Vec::new(), rest: &mut rest })?;
        Ok((own, rest))
    }
}

/// Shows the struct only its `own` fields, and reads the others into `rest`.
struct Splitter<'a, A, R> {
    map: A,
    own: &'static [&'static str],
    known: Vec<&'static str>,
    seen: Vec<&'static str>,
    rest: &'a mut R,
}

impl<'de, A: MapAccess<'de>, R: Rest> Deserializer<'de> for Splitter<'_, A, R> {
    type Error = A::Error;

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        own: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, A::Error> {
        visitor.visit_map(Self { own, known: [own, &self.known].concat(), ..self })
    }

    fn deserialize_any<V: Visitor<'de>>(self, _: V) -> Result<V::Value, A::Error> {
        Err(Error::custom("only a struct can be split"))
    }

    serde::forward_to_deserialize_any! {
        bool i8 i16 i32 i64 u8 u16 u32 u64 f32 f64 char str string bytes byte_buf option unit unit_struct newtype_struct
        seq tuple tuple_struct map enum identifier ignored_any
    }
}

impl<'de, A: MapAccess<'de>, R: Rest> MapAccess<'de> for Splitter<'_, A, R> {
    type Error = A::Error;

    fn next_key_seed<K: DeserializeSeed<'de>>(&mut self, seed: K) -> Result<Option<K::Value>, A::Error> {
        while let Some(field) = self.map.next_key_seed(Known(&self.known))? {
            if self.own.contains(&field) {
                return seed.deserialize(field.into_deserializer()).map(Some);
            }
            if self.seen.contains(&field) {
                return Err(Error::duplicate_field(field));
            }
            self.seen.push(field);
            self.rest.read(field, &mut self.map)?;
        }
        Ok(None)
    }

    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Result<V::Value, A::Error> {
        self.map.next_value_seed(seed)
    }
}

/// Rejects an unknown key while it is read, so that the error's path names it.
struct Known<'a>(&'a [&'static str]);

impl<'de> DeserializeSeed<'de> for Known<'_> {
    type Value = &'static str;

    fn deserialize<D: Deserializer<'de>>(self, key: D) -> Result<&'static str, D::Error> {
        let key = String::deserialize(key)?;
        self.0.iter().copied().find(|field| *field == key).ok_or_else(|| {
            Error::custom(format!("unknown field `{key}`, expected one of `{}`", self.0.join("`, `")))
        })
    }
}
