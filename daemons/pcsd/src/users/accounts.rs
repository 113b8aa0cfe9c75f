//! Looks up users and groups.
//!
//! The user database may be on the network and can hang. pcsd serves all clients on one thread, so
//! lookups run on separate threads.

use std::ffi::CString;

use nix::unistd::{Group, Uid, User, getgrouplist};

/// Returns the name of a user.
pub(crate) async fn name_of(uid: u32) -> Option<String> {
    let user = run_blocking(move || User::from_uid(Uid::from_raw(uid)).ok().flatten()).await;
    user.flatten().map(|user| user.name)
}

/// Returns `true` if the user database has an account of this name.
pub(crate) async fn exists(user: &str) -> bool {
    let user = user.to_owned();
    run_blocking(move || matches!(User::from_name(&user), Ok(Some(_)))).await.unwrap_or_default()
}

/// Returns the names of the groups a user is in.
pub(crate) async fn groups_of(user: &str) -> Vec<String> {
    let user = user.to_owned();
    run_blocking(move || look_up_groups(&user)).await.unwrap_or_default()
}

fn look_up_groups(user: &str) -> Vec<String> {
    let Ok(Some(account)) = User::from_name(user) else { return Vec::new() };
    let Ok(name) = CString::new(user) else { return Vec::new() };
    let ids = getgrouplist(&name, account.gid).unwrap_or_default();
    ids.into_iter().filter_map(|id| Group::from_gid(id).ok().flatten()).map(|g| g.name).collect()
}

/// Runs a blocking function on a separate thread. Returns `None` if it panics or is cancelled.
async fn run_blocking<T: Send + 'static>(ask: impl FnOnce() -> T + Send + 'static) -> Option<T> {
    tokio::task::spawn_blocking(ask).await.ok()
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;
    use std::time::Duration;

    use super::*;

    #[tokio::test]
    async fn others_are_served_while_a_user_database_hangs() {
        let (answer, answers) = mpsc::channel();
        let database = move || answers.recv_timeout(Duration::from_secs(20)).ok();
        let served = async { answer.send("hacluster").unwrap() };
        let (found, ()) = tokio::join!(run_blocking(database), served);
        assert_eq!(found, Some(Some("hacluster")));
    }

    #[tokio::test]
    async fn root_is_found_with_its_groups() {
        assert_eq!(name_of(0).await.as_deref(), Some("root"));
        assert!(groups_of("root").await.contains(&"root".to_owned()));
        assert!(groups_of("no such user").await.is_empty());
    }
}
