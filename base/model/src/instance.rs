//! The IDs of clone instances, such as `db:1`.

/// Returns a resource ID without its instance number.
pub fn base_id(id: &str) -> &str {
    id.split_once(':').map_or(id, |(base, _)| base)
}

/// Splits the ID of a clone instance into the base ID and the instance number. Returns `None` if
/// `id` does not end with a number after a colon.
pub fn split_instance(id: &str) -> Option<(&str, u32)> {
    let (base, number) = id.rsplit_once(':')?;
    Some((base, number.parse().ok()?))
}

#[cfg(test)]
mod tests {
    use super::{base_id, split_instance};

    #[test]
    fn only_an_instance_has_a_number() {
        assert_eq!((base_id("db:12"), split_instance("db:12")), ("db", Some(("db", 12))));
        assert_eq!((base_id("db"), split_instance("db")), ("db", None));
        assert_eq!(split_instance("db:x"), None);
    }
}
