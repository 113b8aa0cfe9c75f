//! The pages that pcsd renders itself, because no user is logged in yet.

use maud::html;

use crate::failure::Failure;
use crate::ui::{self, layout};
use crate::url;

/// The content of the log-in page.
#[derive(Clone, Copy, Debug)]
pub struct LoginPage<'a> {
    pub host: &'a str,
    /// The user name that was typed before.
    pub user: &'a str,
    /// The path to open after the log-in.
    pub next: &'a str,
    pub error: Option<&'a str>,
}

/// Returns `target` if it is safe to redirect to it after a log-in, and otherwise `/`.
pub fn local_path(target: &str) -> &str {
    url::local(target)
}

impl LoginPage<'_> {
    /// Renders the page. Its form posts `username`, `password` and `next` to `/login`.
    pub fn render(&self) -> String {
        let body = html! {
            main.login {
                p.brand { (layout::logo()) "Systole" }
                h1 { "Log in to " (self.host) }
                @if let Some(error) = self.error {
                    p.notice.failed role="alert" { (error) }
                }
                form method="post" action="/login" {
                    input type="hidden" name="next" value=(url::local(self.next));
                    div.field {
                        label for="username" { "User" }
                        input #username name="username" value=(self.user) required autofocus[self.user.is_empty()]
                            autocomplete="username" autocapitalize="none" spellcheck="false" aria-describedby="who";
                        p.help #who { "hacluster, or a member of the group haclient" }
                    }
                    div.field {
                        label for="password" { "Password" }
                        input #password type="password" name="password" required autofocus[!self.user.is_empty()]
                            autocomplete="current-password";
                    }
                    button.primary { "Log in" }
                }
            }
        };
        layout::document(&format!("Log in to {}", self.host), &body).into_string()
    }
}

/// Renders an error as a page without navigation.
pub fn failure_page(failure: &Failure) -> String {
    let (_, title) = failure.kind.describe();
    let body = html! {
        main.login #main data-mode="dialog" {
            h1 { (title) }
            (ui::paragraphs(&failure.detail))
            div.buttons { a.button href="/" data-close="always" { "Close" } a.button href="/login" { "Log in again" } }
        }
    };
    layout::document(title, &body).into_string()
}
