//! Exact decimal numbers: money, and how much of something there is. Never floats, whose sums depend on their order.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

const PLACES: usize = 9;
const ONE: i128 = 1_000_000_000;
/// A billion billions: sums of any number of them that fits into memory do not overflow.
const UNITS_MAX: i128 = 1_000_000_000_000_000_000;
/// Money is shown with its cents, even if there are none.
const PLACES_SHOWN_MIN: usize = 2;

/// A decimal number with nine places. Written as text, such as `"0.0104"`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Decimal(i128);

/// A text is no decimal number, or too large.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("expected a decimal number such as 0.0104")]
pub struct NotADecimal;

impl Decimal {
    /// Nothing.
    pub const ZERO: Self = Self(0);

    /// A whole number.
    pub const fn whole(units: i64) -> Self {
        Self(units as i128 * ONE)
    }

    /// The product, rounded to nine places; `None` if it is too large.
    pub fn times(self, factor: Self) -> Option<Self> {
        let product = self.0.checked_mul(factor.0)?;
        let half = if product < 0 { -ONE / 2 } else { ONE / 2 };
        Self((product.checked_add(half)?) / ONE).bounded()
    }

    fn bounded(self) -> Option<Self> {
        (self.0.abs() <= UNITS_MAX * ONE).then_some(self)
    }
}

impl std::ops::Add for Decimal {
    type Output = Self;
    fn add(self, other: Self) -> Self {
        Self(self.0 + other.0)
    }
}

impl std::ops::Sub for Decimal {
    type Output = Self;
    fn sub(self, other: Self) -> Self {
        Self(self.0 - other.0)
    }
}

impl std::iter::Sum for Decimal {
    fn sum<I: Iterator<Item = Self>>(numbers: I) -> Self {
        numbers.fold(Self::ZERO, std::ops::Add::add)
    }
}

impl FromStr for Decimal {
    type Err = NotADecimal;

    /// Takes any number of places; what is beyond the ninth is rounded.
    fn from_str(text: &str) -> Result<Self, NotADecimal> {
        let (is_negative, digits) = match text.strip_prefix('-') {
            Some(rest) => (true, rest),
            None => (false, text),
        };
        let (whole, fraction) = digits.split_once('.').unwrap_or((digits, "0"));
        let is_number = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
        if !is_number(whole) || !is_number(fraction) {
            return Err(NotADecimal);
        }
        let kept = &fraction[..fraction.len().min(PLACES)];
        let rounds_up = fraction.as_bytes().get(PLACES).is_some_and(|digit| *digit >= b'5');
        let whole: i128 = whole.parse().map_err(|_| NotADecimal)?;
        let billionths: i128 = format!("{kept:0<PLACES$}").parse().map_err(|_| NotADecimal)?;
        let size = whole.checked_mul(ONE).ok_or(NotADecimal)?.checked_add(billionths + i128::from(rounds_up));
        let size = Self(size.ok_or(NotADecimal)?).bounded().ok_or(NotADecimal)?;
        Ok(if is_negative { Self(-size.0) } else { size })
    }
}

impl fmt::Display for Decimal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (whole, fraction) = (self.0.abs() / ONE, self.0.abs() % ONE);
        let fraction = format!("{fraction:0>PLACES$}");
        let shown = fraction.trim_end_matches('0').len().max(PLACES_SHOWN_MIN);
        let sign = if self.0 < 0 { "-" } else { "" };
        write!(f, "{sign}{whole}.{}", &fraction[..shown])
    }
}

impl Serialize for Decimal {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Decimal {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = <std::borrow::Cow<'de, str>>::deserialize(deserializer)?;
        text.parse().map_err(serde::de::Error::custom)
    }
}

impl utoipa::PartialSchema for Decimal {
    fn schema() -> utoipa::openapi::RefOr<utoipa::openapi::schema::Schema> {
        utoipa::openapi::ObjectBuilder::new()
            .schema_type(utoipa::openapi::schema::Type::String)
            .pattern(Some(r"^-?\d+\.\d{2,9}$"))
            .into()
    }
}

impl utoipa::ToSchema for Decimal {}

#[cfg(test)]
mod tests {
    use super::*;

    fn decimal(text: &str) -> Decimal {
        text.parse().unwrap()
    }

    #[test]
    fn numbers_are_written_as_they_are_read_and_with_their_cents() {
        for (read, written) in [
            ("0", "0.00"),
            ("7.592", "7.592"),
            ("-0.5", "-0.50"),
            ("0.0000002", "0.0000002"),
            ("12", "12.00"),
        ] {
            assert_eq!(decimal(read).to_string(), written);
        }
        assert_eq!(decimal("0.0000166666666667"), decimal("0.000016667"));
        assert_eq!(decimal("0.9999999999"), Decimal::whole(1));
        assert_eq!(decimal("-0.0000000015").to_string(), "-0.000000002");
    }

    #[test]
    fn what_is_no_number_or_too_large_is_refused() {
        let long = "9".repeat(60);
        for text in ["", "-", ".5", "5.", "1e3", "+1", "1,5", " 1", "NaN", "1.2.3", "--1", "½", &long] {
            assert_eq!(text.parse::<Decimal>(), Err(NotADecimal), "{text}");
        }
    }

    #[test]
    fn products_are_exact_rounded_once_and_never_overflow() {
        assert_eq!(decimal("0.0104").times(Decimal::whole(730)), Some(decimal("7.592")));
        assert_eq!(decimal("0.000000001").times(decimal("-0.5")), Some(decimal("-0.000000001")));
        let large = decimal("999999999999999999");
        assert_eq!(large.times(Decimal::whole(1)), Some(large));
        assert_eq!(large.times(Decimal::whole(2)), None);
        assert_eq!(large.times(large), None);
    }
}
