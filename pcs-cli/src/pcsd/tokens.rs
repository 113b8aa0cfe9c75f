//! `pcs pcsd tokens`, `token-lifetime` and `deauth`, which manage the tokens of the local pcsd.

use pcs::cluster::protocol::Request;
use pcs::cluster::tokens::{Lifetime, TokenChange, TokenInfo, TokenSelection};
use status::time::Time;

use crate::context::{Cli, Context, Failure, fail};
use crate::hosts;

/// Lists the valid tokens, without their secrets.
pub(super) fn list(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["-u", "--output-format"])?;
    let format = context.output_format(&["json", "text"])?;
    if !words.is_empty() {
        return Err(Failure::Usage { area: "pcsd", command: "tokens" });
    }
    let response = hosts::local(Request::ListTokens, Vec::new(), hosts::LOCAL_TIMEOUT)?;
    let mut tokens = match serde_json::from_str::<Vec<TokenInfo>>(&response) {
        Ok(tokens) => tokens,
        Err(error) => return fail(format!("Unable to read the response of pcsd: {error}")),
    };
    if let Some(user) = context.arguments.value("-u") {
        tokens.retain(|token| token.user == user);
    }
    if format == "json" {
        context.print(&crate::json::pretty(&serde_json::json!({ "tokens": tokens })));
    } else if tokens.is_empty() {
        context.print("No tokens");
    } else {
        for token in &tokens {
            context.print(&line(token));
        }
    }
    Ok(())
}

fn line(token: &TokenInfo) -> String {
    let shown = |time: Time| status::clock::local(time.unix_ms());
    let created = token.creation_time.map_or_else(|| "at an unknown time".to_owned(), shown);
    let expires = token.expiry_time.map_or_else(|| "never".to_owned(), shown);
    format!("{} {}: created {created}, expires {expires}", token.id, token.user)
}

/// Sets the remaining lifetime of the tokens with the given IDs, or of all tokens of a user.
pub(super) fn set_lifetime(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["-u"])?;
    let (lifetime, tokens) = match (words, context.arguments.value("-u")) {
        ([lifetime], Some(user)) => (lifetime, TokenSelection::User(user.to_owned())),
        ([lifetime, ids @ ..], None) if !ids.is_empty() => {
            (lifetime, TokenSelection::Ids(ids.to_vec()))
        }
        _ => return Err(Failure::Usage { area: "pcsd", command: "token-lifetime" }),
    };
    let seconds = match lifetime.parse() {
        Ok(Lifetime(seconds)) => Some(seconds),
        Err(_) if lifetime == "never" => None,
        Err(_) => {
            return fail(format!(
                "'{lifetime}' is not a valid lifetime, use a duration such as 12h or P30D, or never"
            ));
        }
    };
    let count = change(&TokenChange::SetLifetime { tokens, seconds })?;
    hosts::progress(&format!("Tokens changed on this host: {count}"));
    Ok(())
}

/// Revokes the given tokens, those of a user, or all.
pub(super) fn deauth(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["-u"])?;
    if let Some(user) = context.arguments.value("-u") {
        if !words.is_empty() {
            return Err(Failure::Usage { area: "pcsd", command: "deauth" });
        }
        let count = change(&TokenChange::RevokeUser(user.to_owned()))?;
        hosts::progress(&format!("Tokens of '{user}' revoked on this host: {count}"));
        return Ok(());
    }
    let fields = vec![("data_json", hosts::json(&words)?)];
    let dropped = hosts::local(Request::DropTokens, fields, hosts::LOCAL_TIMEOUT)?;
    if !words.is_empty() && dropped.trim().parse() != Ok(words.len()) {
        return fail(format!(
            "Not all of these tokens were issued by this host's pcsd. Tokens revoked: {}",
            dropped.trim()
        ));
    }
    Ok(())
}

/// Sends a change to the local pcsd, and returns the number of affected tokens as text.
fn change(request: &TokenChange) -> Cli<String> {
    let fields = vec![("data_json", hosts::json(request)?)];
    hosts::local(Request::ChangeTokens, fields, hosts::LOCAL_TIMEOUT)
}
