//! The last proof of a node's fencing or of a service's failover.

use admin::procedure::{ProofState, ProofStatus};
use maud::{Html, html};

use super::State;
use crate::url;

/// Renders the state of a proof, and its time.
pub(crate) fn label(proof: &ProofStatus) -> Html {
    let (state, word) = match proof.state {
        ProofState::Unproved => (State::Stopped, "not proved"),
        ProofState::Outdated => (State::Warning, "outdated"),
        ProofState::Current => (State::Well, "proved"),
    };
    let is_outdated = proof.state == ProofState::Outdated;
    html! {
        (state.label(word))
        @if let Some(time) = proof.time {
            span.secondary {
                @if is_outdated { ": proved" } " at " (super::time(time))
                @if is_outdated { ", and the configuration has changed since" }
            }
        }
    }
}

/// Renders the section with the proof of the node or resource of a page, if there is one.
pub(crate) fn section(proofs: &[ProofStatus]) -> Html {
    let link = html! { a href=(url::DRILLS) { "All drills" } };
    let content = html! {
        @for proof in proofs {
            p { "The " (proof.ability.name()) " of " (proof.name) ": " (label(proof)) }
        }
    };
    html! { @if !proofs.is_empty() { (super::section("proof", "Last drill", &link, &content)) } }
}
