//! Parses values from the CIB as leniently as Pacemaker does.

use model::{Interval, Score};

pub(crate) use model::{leading_number as number, read_boolean as boolean};

/// Returns `true` if `text` is a true boolean value. Missing and invalid values count as false.
pub(crate) fn truth(text: Option<&str>) -> bool {
    text.is_some_and(model::is_true)
}

/// Parses the decimal number at the start of `text`.
pub(crate) fn decimal(text: &str) -> Option<f64> {
    let text = text.trim();
    let ends = text.char_indices().map(|(at, c)| at + c.len_utf8()).rev();
    ends.map(|end| &text[..end]).find_map(|start| start.parse().ok())
}

/// Parses a score. The caller must handle the health values `red`, `yellow` and `green`.
pub(crate) fn score(text: &str) -> Option<Score> {
    text.parse().ok()
}

/// Parses a duration in milliseconds, or returns 0 if it is invalid. The result is capped at
/// `u32::MAX` (about 49 days), the limit in transition graphs.
pub(crate) fn milliseconds(text: &str) -> u64 {
    text.parse::<Interval>().map_or(0, |interval| interval.0.min(u32::MAX.into()))
}

/// Multiplies a score by `factor` in single precision, rounding half away from zero. A non-zero
/// product never rounds to zero.
#[allow(
    clippy::cast_precision_loss,
    clippy::cast_possible_truncation,
    reason = "single precision is what the results depend on; products stay within ±1,000,000"
)]
pub(crate) fn scaled(factor: f32, score: Score) -> Score {
    let product = factor * score.value() as f32;
    let rounded = (if product > 0.0 { product + 0.5 } else { product - 0.5 }) as i32;
    if rounded == 0 && factor != 0.0 && score != Score::ZERO {
        let positive = factor > 0.0;
        return Score::new(if positive { 1 } else { -1 });
    }
    Score::new(i64::from(rounded))
}

/// Returns a score divided by `INFINITY`.
#[allow(clippy::cast_precision_loss, reason = "±1,000,000 is exact in single precision")]
pub(crate) fn fraction(score: Score) -> f32 {
    score.value() as f32 / Score::INFINITY.value() as f32
}

#[cfg(test)]
mod tests {
    use super::{fraction, scaled};
    use model::Score;

    #[test]
    fn scaling_rounds_away_from_zero_and_never_to_it() {
        assert_eq!(scaled(0.001, Score::new(100)), Score::new(1));
        assert_eq!(scaled(-0.001, Score::new(100)), Score::new(-1));
        assert_eq!(scaled(0.001, Score::new(-100)), Score::new(1));
        assert_eq!(scaled(fraction(Score::new(500_000)), Score::new(5)), Score::new(3));
    }
}
