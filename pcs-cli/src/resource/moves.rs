//! `pcs resource ban`, `move`, `move-with-constraint` and `clear`.

use admin::resource::{Location, MoveRequest};
use jiff::{SpanRelativeTo, Timestamp};
use model::calendar::{Duration, Moment};
use pcs::resource::ban::{self, Request};
use status::clock;

use crate::context::{Cli, Context, Failure, fail};

/// The optional arguments after the resource id.
#[derive(Debug, Default)]
struct MoveArguments {
    node: Option<String>,
    lifetime: Option<String>,
}

fn parse(words: &[String], command: &'static str) -> Cli<MoveArguments> {
    let mut parsed = MoveArguments::default();
    for word in words {
        if let Some(lifetime) = word.strip_prefix("lifetime=") {
            parsed.lifetime = Some(lifetime.to_owned());
        } else if let Some(node) = word.strip_prefix("node=") {
            parsed.node = Some(node.to_owned());
        } else if parsed.node.is_none() {
            parsed.node = Some(word.clone());
        } else {
            return Err(Failure::Usage { area: "resource", command });
        }
    }
    Ok(parsed)
}

type Constrain = fn(&mut pcs::Environment<'_>, &Request<'_>, &[String]) -> pcs::Outcome;

fn constrain(
    context: &mut Context,
    words: &[String],
    command: &'static str,
    constrain: Constrain,
) -> Cli {
    let verb = if command == "ban" { "ban" } else { "move" };
    let Some((id, rest)) = words.split_first() else {
        return fail(format!("must specify a resource to {verb}"));
    };
    let parsed = parse(rest, command)?;
    let wait = context.wait()?;
    let lifetime = parsed.lifetime.as_deref().filter(|lifetime| !lifetime.is_empty());
    let until = lifetime.and_then(expiry_time);
    let bad_lifetime = lifetime.filter(|_| until.is_none()).map(with_period_prefix);
    let promoted = context.has("--promoted");
    let active = if parsed.node.is_none() {
        let cib = context.call(|session| session.cib_with_histories(&[id.to_owned()]))?;
        Location::of(&cib, id).into_sources(None, promoted)
    } else {
        Vec::new()
    };
    context.change(|env| {
        let request = Request {
            resource: id,
            node: parsed.node.as_deref(),
            promoted,
            until: until.as_deref(),
            bad_lifetime: bad_lifetime.as_deref(),
        };
        constrain(env, &request, &active)
    })?;
    context.wait_and_locate(wait, id)
}

/// Runs `pcs resource ban ID [NODE]`.
pub(crate) fn ban(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["-f", "--promoted", "--wait"])?;
    constrain(context, words, "ban", ban::ban)
}

/// Runs `pcs resource move-with-constraint ID [NODE]`.
pub(crate) fn move_with_constraint(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["-f", "--promoted", "--wait"])?;
    constrain(context, words, "move-with-constraint", ban::prefer)
}

/// Runs `pcs resource move ID [NODE]`, which moves the resource with a temporary constraint.
pub(crate) fn move_resource(context: &mut Context, words: &[String]) -> Cli {
    context.supports_hinted(&["--promoted", "--strict", "--wait", "--autodelete", "--plan"])?;
    let Some((id, rest)) = words.split_first() else {
        return fail("must specify a resource to move");
    };
    let parsed = parse(rest, "move")?;
    if parsed.lifetime.is_some() {
        return fail(
            "Option 'lifetime' belongs to 'pcs resource move-with-constraint'; 'pcs resource move' takes its constraint away again",
        );
    }
    let request = MoveRequest {
        resource: id.clone(),
        node: parsed.node,
        promoted: context.has("--promoted"),
        timeout: context.wait_timeout()?,
    };
    let outcome = context.call(|session| session.move_resource(&request))?;
    if !outcome.stayed {
        context.warn(&format!(
            "resource '{id}' did not stay where it was moved to: without the constraint another node has a higher \
             score (a resource-stickiness above the difference keeps it)"
        ));
    }
    context.progress(&outcome.location.to_string());
    Ok(())
}

/// Runs `pcs resource clear ID [NODE]`.
pub(crate) fn clear(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["-f", "--promoted", "--expired", "--wait"])?;
    let Some((id, rest)) = words.split_first() else {
        return fail("must specify a resource to clear");
    };
    let parsed = parse(rest, "clear")?;
    if parsed.lifetime.is_some() {
        return Err(Failure::Usage { area: "resource", command: "clear" });
    }
    let wait = context.wait()?;
    let expired = context.has("--expired").then(clock::now);
    let promoted = context.has("--promoted");
    context
        .change(|env| ban::clear(env, id, parsed.node.as_deref(), promoted, expired.as_deref()))?;
    context.wait_and_locate(wait, id)
}

/// Prepends the ISO 8601 `P` to a duration that starts with a digit. `1D` is a day, `5M` is five
/// months and `1H` is an hour.
fn with_period_prefix(lifetime: &str) -> String {
    let mark = if lifetime.starts_with(|c: char| c.is_ascii_digit()) { "P" } else { "" };
    format!("{mark}{lifetime}")
}

/// Parses an ISO 8601 duration. As in Pacemaker, the `T` before hours and seconds is optional.
fn duration(text: &str) -> Option<Duration> {
    Duration::parse(text).or_else(|| Duration::parse(&text.replacen('P', "PT", 1)))
}

/// Returns the current time plus a duration such as `PT1H`, `1D` or `1h`, in ISO 8601. Returns
/// `None` if the duration is invalid.
fn expiry_time(lifetime: &str) -> Option<String> {
    if let Some(duration) = duration(&with_period_prefix(lifetime)) {
        let now = Moment { seconds: Timestamp::now().as_second(), offset: 0 };
        return Timestamp::from_second(now.after(duration).seconds).ok().map(clock::write);
    }
    let seconds = pcs::options::seconds(lifetime).and_then(|s| i64::try_from(s).ok());
    let seconds = seconds.or_else(|| {
        let span: jiff::Span = lifetime.parse().ok()?;
        let duration = span.to_duration(SpanRelativeTo::days_are_24_hours()).ok()?;
        Some(duration.as_secs())
    })?;
    Timestamp::now().checked_add(jiff::SignedDuration::from_secs(seconds)).ok().map(clock::write)
}
