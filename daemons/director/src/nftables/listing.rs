//! Parses the text output of `nft list`. Unlike the JSON output, it also describes rules created by
//! iptables.

/// A chain in the kernel.
#[derive(Debug, Default)]
pub(super) struct Chain<'a> {
    /// The family and name of the chain's table.
    pub(super) table: (&'a str, &'a str),
    pub(super) name: &'a str,
    /// The line with the chain's hook and policy. Empty unless this is a base chain.
    pub(super) hook: &'a str,
    pub(super) rules: Vec<&'a str>,
}

/// Parses the chains in the output of `nft list`.
pub(super) fn chains(listing: &str) -> Vec<Chain<'_>> {
    let mut chains = Vec::new();
    let mut table = ("", "");
    let mut open: Option<Chain<'_>> = None;
    for line in listing.lines() {
        let text = line.trim();
        let mut words = text.split(' ');
        match (&mut open, words.next(), words.next(), words.next()) {
            (None, Some("table"), Some(family), Some(name)) => table = (family, name),
            (None, Some("chain"), Some(name), _) => {
                open = Some(Chain { table, name, ..Chain::default() });
            }
            (Some(_), ..) if line == "\t}" => chains.extend(open.take()),
            (Some(chain), Some("type"), ..) => chain.hook = text,
            (Some(chain), Some(word), ..) if !matches!(word, "" | "comment") => {
                chain.rules.push(text)
            }
            _ => {}
        }
    }
    chains
}
