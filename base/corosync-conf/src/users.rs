//! Parses the files in `uidgid.d`, which grant a user or group access to the cluster.

use super::Document;

/// Returns the user and group in a `uidgid` file. A missing value is returned as an empty string.
pub fn parse_uidgid(text: &str) -> (String, String) {
    let Ok(document) = Document::parse(text, "uidgid") else { return Default::default() };
    let section = document.section("uidgid");
    let value = |key| section.and_then(|s| s.get(key)).unwrap_or_default().to_owned();
    (value("uid"), value("gid"))
}

#[cfg(test)]
mod tests {
    use super::parse_uidgid;

    #[test]
    fn a_user_or_a_group_is_named() {
        let both = parse_uidgid("uidgid {\n  uid: ops\ngid: 7\n}\n");
        assert_eq!(both, ("ops".to_owned(), "7".to_owned()));
        assert_eq!(parse_uidgid("uidgid {\n  uid: ops\n gid: \n}\n").1, "");
        assert_eq!(parse_uidgid("totem {\n}\n"), <(String, String)>::default());
    }
}
