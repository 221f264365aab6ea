//! Exact decimal numbers: money, and how much of something there is. Never floats, whose sums depend on their order.

use std::fmt;
use std::str::FromStr;

use rust_decimal::{Decimal as Number, RoundingStrategy};
use serde::{Deserialize, Serialize};

const PLACES: usize = 9;
/// Largest magnitude: small enough that sums do not overflow.
const MAX: Decimal = Decimal::whole(1_000_000_000_000_000_000);

/// A decimal number with nine places. Written as text, such as `"0.0104"`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Decimal(Number);

/// A text is no decimal number, or too large.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("expected a decimal number such as 0.0104")]
pub struct NotADecimal;

impl Decimal {
    /// Nothing.
    pub const ZERO: Self = Self(Number::ZERO);

    /// A whole number.
    pub const fn whole(units: i64) -> Self {
        let size = units.unsigned_abs();
        Self(Number::from_parts(size as u32, (size >> 32) as u32, 0, units < 0, 0))
    }

    /// The product, rounded to nine places; `None` if it is too large.
    pub fn times(self, factor: Self) -> Option<Self> {
        Self::rounded(self.0.checked_mul(factor.0)?)
    }

    /// The product with `units / divisor`, rounded once.
    pub(super) fn times_fraction(self, units: i64, divisor: i64) -> Option<Self> {
        Self::rounded(self.0.checked_mul(units.into())?.checked_div(divisor.into())?)
    }

    /// The nearest float, for display only.
    pub fn to_f64(self) -> f64 {
        self.to_string().parse().expect("a decimal is written as digits and a point")
    }

    fn rounded(number: Number) -> Option<Self> {
        let number = number.round_dp_with_strategy(PLACES as u32, RoundingStrategy::MidpointAwayFromZero);
        (number.abs() <= MAX.0).then_some(Self(number))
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
        let (whole, fraction) = text.split_once('.').unwrap_or((text, "0"));
        // The library also accepts `+1`, `.5` and `1_000`.
        let is_number = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
        if !is_number(whole.strip_prefix('-').unwrap_or(whole)) || !is_number(fraction) {
            return Err(NotADecimal);
        }
        // Only the tenth place decides the rounding; the parser would round a longer fraction first.
        let number = format!("{whole}.{fraction:.0$}", PLACES + 1).parse();
        number.ok().and_then(Self::rounded).ok_or(NotADecimal)
    }
}

impl fmt::Display for Decimal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let number = self.0.normalize();
        // Money always shows its cents.
        write!(f, "{number:.0$}", number.scale().max(2) as usize)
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
