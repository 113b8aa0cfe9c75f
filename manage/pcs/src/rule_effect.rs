//! Determines whether a time-based rule is not yet in effect, in effect or expired.

use model::calendar::{Duration, Moment};

use crate::rule::{DatePart, RuleView};

/// The state of a time-based rule at a given time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Effect {
    /// The rule is not in effect yet.
    Before,
    /// The rule is in effect.
    Within,
    /// The rule has expired.
    After,
    /// The rule's range of years is reversed, and the current year lies between its bounds.
    Outside,
}

/// The reason why the check cannot tell whether a rule is in effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum UnknownEffect {
    /// The rule has no date expression.
    #[error("Rule does not have a date expression")]
    NoDate,
    /// The rule has several date expressions.
    #[error("Rule has more than one date expression")]
    SeveralDates,
    /// The date expression recurs, for example on certain hours or days.
    #[error("Rule's date expression can be evaluated only for dates, ranges and years")]
    Recurring,
}

/// Returns whether `now` is before, within or after the period in which a rule applies.
///
/// # Errors
/// Returns an error if the rule does not describe a single period.
pub fn effect(rule: &RuleView, now: Moment) -> Result<Effect, UnknownEffect> {
    let mut dates = Vec::new();
    collect_dates(rule, &mut dates);
    match dates.as_slice() {
        [] => Err(UnknownEffect::NoDate),
        [date] => effect_of_date(date, now).ok_or(UnknownEffect::Recurring),
        _ => Err(UnknownEffect::SeveralDates),
    }
}

/// Like [`effect`], but also evaluates a date specification that has `years` and other fields. The
/// first field that does not match decides, so a rule that is `After` may apply again later.
///
/// # Errors
/// Returns an error if the rule has no single date expression, or one that recurs in every year.
pub fn effect_by_fields(rule: &RuleView, now: Moment) -> Result<Effect, UnknownEffect> {
    let mut dates = Vec::new();
    collect_dates(rule, &mut dates);
    let spec = dates.first().and_then(|date| date.date_spec.as_ref());
    match (effect(rule, now), spec) {
        (Err(UnknownEffect::Recurring), Some(spec)) => {
            fields(spec, now).ok_or(UnknownEffect::Recurring)
        }
        (result, _) => result,
    }
}

fn collect_dates<'a>(view: &'a RuleView, dates: &mut Vec<&'a RuleView>) {
    if view.kind == "DATE_EXPRESSION" {
        dates.push(view);
    }
    for part in &view.expressions {
        collect_dates(part, dates);
    }
}

fn effect_of_date(date: &RuleView, now: Moment) -> Option<Effect> {
    let moment = |key| date.option(key).and_then(|text| Moment::parse(text, now));
    let start = moment("start");
    match date.option("operation").unwrap_or("in_range") {
        "lt" => {
            Some(if now.seconds < moment("end")?.seconds { Effect::Within } else { Effect::After })
        }
        "gt" => Some(if now.seconds > start?.seconds { Effect::Within } else { Effect::Before }),
        "in_range" => {
            let end = match (moment("end"), &date.duration, start) {
                (Some(end), _, _) => Some(end),
                (None, Some(duration), Some(start)) => Some(start.after(length(duration)?)),
                _ => None,
            };
            (start.is_some() || end.is_some()).then_some(())?;
            Some(if start.is_some_and(|start| now.seconds < start.seconds) {
                Effect::Before
            } else if end.is_some_and(|end| now.seconds > end.seconds) {
                Effect::After
            } else {
                Effect::Within
            })
        }
        "date_spec" => years(date.date_spec.as_ref()?, now),
        _ => None,
    }
}

/// Converts the fields of a `duration` element to a `Duration`.
fn length(duration: &DatePart) -> Option<Duration> {
    let part = |key: &str, unit: char| {
        duration.option(key).map(|number| format!("{number}{unit}")).unwrap_or_default()
    };
    let weeks: i64 = duration.option("weeks").map_or(Some(0), |text| text.parse().ok())?;
    let days: i64 = duration.option("days").map_or(Some(0), |text| text.parse().ok())?;
    let days = weeks.checked_mul(7)?.checked_add(days)?;
    let date = format!("{}{}{days}D", part("years", 'Y'), part("months", 'M'));
    let time = format!("{}{}{}", part("hours", 'H'), part("minutes", 'M'), part("seconds", 'S'));
    let time = if time.is_empty() { time } else { format!("T{time}") };
    Duration::parse(&format!("P{date}{time}"))
}

/// Evaluates a date specification by its `years`, the only field that can expire. Returns `None` if
/// the current year matches and there are other fields.
fn years(spec: &DatePart, now: Moment) -> Option<Effect> {
    let effect = position(spec.option("years")?, now.civil().year)?;
    let has_others = spec.options.iter().any(|(key, _)| key != "years");
    (effect != Effect::Within || !has_others).then_some(effect)
}

/// Evaluates the fields of a date specification in Pacemaker's order. Returns `None` if `years` is
/// missing, or if a field is unknown or invalid.
fn fields(spec: &DatePart, now: Moment) -> Option<Effect> {
    let civil = now.civil();
    let values = [
        ("years", civil.year),
        ("months", civil.month),
        ("monthdays", civil.day),
        ("hours", civil.hour),
        ("minutes", civil.minute),
        ("seconds", civil.second),
        ("yeardays", civil.day_of_year),
        ("weekyears", civil.week_year),
        ("weeks", civil.week),
        ("weekdays", civil.weekday),
    ];
    let is_known = |key: &str| values.iter().any(|(name, _)| *name == key);
    if spec.option("years").is_none() || !spec.options.iter().all(|(key, _)| is_known(key)) {
        return None;
    }
    for (name, value) in values {
        let Some(range) = spec.option(name) else { continue };
        let effect = position(range, value)?;
        if effect != Effect::Within {
            return Some(effect);
        }
    }
    Some(Effect::Within)
}

/// Compares a value with a range such as `9`, `9-16` or `9-`.
fn position(range: &str, value: i64) -> Option<Effect> {
    let (first, last) = match range.split_once('-') {
        None => {
            let only: i64 = range.parse().ok()?;
            (only, only)
        }
        Some((first, "")) => (first.parse().ok()?, i64::MAX),
        Some((first, last)) => (first.parse().ok()?, last.parse().ok()?),
    };
    Some(match (value < first, value > last) {
        (true, true) => Effect::Outside,
        (true, false) => Effect::Before,
        (false, true) => Effect::After,
        (false, false) => Effect::Within,
    })
}

#[cfg(test)]
mod tests {
    use super::{Effect, Moment, RuleView, UnknownEffect, effect, effect_by_fields};

    #[test]
    fn the_first_field_that_does_not_match_decides() {
        let rule = cib::parse(
            "<rule id='r'><date_expression id='e' operation='date_spec'>\
             <date_spec id='s' years='2024' weekdays='1-5' hours='9-16'/></date_expression></rule>",
        );
        let rule = RuleView::of(&rule.unwrap());
        for (time, expected) in [
            ("2024-03-04 10:00Z", Effect::Within),
            ("2024-03-04 17:00Z", Effect::After),
            ("2024-03-03 08:00Z", Effect::Before),
            ("2024-03-03 10:00Z", Effect::After),
        ] {
            let now = Moment::parse(time, Moment::default()).unwrap();
            assert_eq!(effect_by_fields(&rule, now), Ok(expected), "{time}");
            assert_eq!(effect(&rule, now), Err(UnknownEffect::Recurring), "{time}");
        }
    }

    #[test]
    fn rules_are_before_within_or_after_their_time() {
        let now = Moment { seconds: 1_795_229_108, offset: 0 };
        for (inside, expected) in [
            ("<date_expression id='1' operation='lt' end='2020-01-01'/>", Ok(Effect::After)),
            ("<date_expression id='2' operation='gt' start='2040-01-01'/>", Ok(Effect::Before)),
            (
                "<date_expression id='3' operation='in_range' start='2025-01-01' end='2030-01-01'/>",
                Ok(Effect::Within),
            ),
            (
                "<date_expression id='4' start='2024-01-01'><duration id='d' years='1' weeks='2'/></date_expression>",
                Ok(Effect::After),
            ),
            (
                "<date_expression id='5' operation='date_spec'><date_spec id='s' years='2024-2027'/></date_expression>",
                Ok(Effect::Within),
            ),
            (
                "<date_expression id='6' operation='date_spec'><date_spec id='t' hours='9-17'/></date_expression>",
                Err(UnknownEffect::Recurring),
            ),
            ("<expression id='7' attribute='x' operation='defined'/>", Err(UnknownEffect::NoDate)),
            (
                "<rule id='n'><date_expression id='8' operation='lt' end='2020-01-01'/></rule><expression id='9' attribute='x' operation='defined'/>",
                Ok(Effect::After),
            ),
            (
                "<date_expression id='a' operation='lt' end='2020-01-01'/><date_expression id='b' operation='gt' start='2020-01-01'/>",
                Err(UnknownEffect::SeveralDates),
            ),
        ] {
            let rule = cib::parse(&format!("<rule id='r' score='1'>{inside}</rule>")).unwrap();
            assert_eq!(effect(&RuleView::of(&rule), now), expected, "{inside}");
        }
    }
}
