//! The style sheet, the script and the icon.

/// A file that is part of the program.
#[derive(Clone, Copy, Debug)]
pub struct Asset {
    name: &'static str,
    pub content_type: &'static str,
    pub text: &'static str,
}

pub(crate) const STYLE: Asset = Asset {
    name: "style.css",
    content_type: "text/css; charset=utf-8",
    text: include_str!("../assets/style.css"),
};
pub(crate) const SCRIPT: Asset = Asset {
    name: "script.js",
    content_type: "text/javascript; charset=utf-8",
    text: include_str!("../assets/script.js"),
};
pub(crate) const ICON: Asset = Asset {
    name: "icon.svg",
    content_type: "image/svg+xml",
    text: include_str!("../assets/icon.svg"),
};

impl Asset {
    /// Returns the asset's address. It contains a checksum, so a browser may cache it for ever.
    pub fn path(&self) -> String {
        format!("/assets/{:08x}/{}", crc32fast::hash(self.text.as_bytes()), self.name)
    }

    /// Returns the asset with this file name.
    pub fn named(name: &str) -> Option<Self> {
        [STYLE, SCRIPT, ICON].into_iter().find(|asset| asset.name == name)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_script_and_the_style_sheet_are_small_and_load_nothing() {
        assert!(STYLE.text.len() + SCRIPT.text.len() < 40 << 10);
        for asset in [STYLE, SCRIPT] {
            assert!(
                !asset.text.contains("://") && !asset.text.contains("@import"),
                "{}",
                asset.name
            );
        }
    }
}
