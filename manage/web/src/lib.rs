//! The web page and the JSON API.
//!
//! pcsd accepts the connections and checks the log-in. For each request it starts a worker, which
//! is this program running as the logged-in user. The worker routes the request, calls the `admin`
//! library and renders the response. So the page, the API and `pcs` have the same rights, and an
//! idle pcsd holds none of their memory. [`protocol`] defines the messages between the two.

mod api;
pub mod assets;
mod change;
mod context;
mod draft;
mod failure;
mod form;
pub mod login;
mod pages;
mod procedures;
pub mod protocol;
mod reply;
mod route;
mod router;
mod seal;
mod ui;
mod url;
mod values;
pub mod worker;

pub use failure::{Failure, FailureKind};
pub use router::paths;
