//! The texts for parts of a page that cannot be shown.

use maud::{Html, html};

use crate::context::Context;
use crate::failure::Failure;

/// Renders the reason why a part of a page cannot be read.
pub(crate) fn unreadable(failure: &Failure) -> Html {
    html! {
        div.notice.warning { strong { (failure.kind.describe().1) } (super::paragraphs(&failure.detail)) }
    }
}

/// Renders a note if access lists have hidden part of the configuration that was read last.
pub(crate) fn partial_view(context: &Context) -> Html {
    html! {
        @if context.session.is_filtered() {
            p.notice.stopped {
                "Access lists hide part of the configuration from you, so this page may be incomplete."
            }
        }
    }
}
