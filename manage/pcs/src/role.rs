//! The names of resource roles.

/// The roles a resource can have.
pub const ROLES: [&str; 4] = ["Promoted", "Started", "Stopped", "Unpromoted"];

/// Normalizes a role name. Also returns `true` if `text` is one of the deprecated names `Master`
/// and `Slave`.
pub fn role(text: &str) -> (String, bool) {
    match text {
        "Master" | "master" => ("Promoted".to_owned(), true),
        "Slave" | "slave" => ("Unpromoted".to_owned(), true),
        other => {
            let today = ROLES.iter().find(|role| role.eq_ignore_ascii_case(other));
            (today.map_or(other, |role| *role).to_owned(), false)
        }
    }
}
