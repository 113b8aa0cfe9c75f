//! Tests `pcs export` and `pcs apply`.

use crate::home::TestDir;

/// Returns a test directory whose CIB has content in most sections.
fn populated() -> TestDir {
    let home = TestDir::new();
    for line in [
        "resource create IP ocf:test:Address ip=10.0.0.1 --no-default-ops",
        "resource create other ocf:test:Address ip=10.0.0.2 --no-default-ops",
        "resource group add web IP other",
        "resource defaults update resource-stickiness=10",
        "constraint location web prefers ser2=30",
        "node standby ser1",
        "tag create both IP other",
        "alert create path=/bin/true id=told",
        "property set no-quorum-policy=freeze",
    ] {
        let output = home.pcs(line);
        assert!(!output.contains("exit "), "{line}: {output}");
    }
    home
}

/// Returns the CIB without its `epoch`, with one element per line.
fn content(home: &TestDir) -> String {
    let text = home.document().replace("><", ">\n<");
    let at = text.find(" epoch=").expect("a counter");
    let (head, tail) = text.split_at(at);
    let tail = tail.split_once("\" ").expect("more attributes").1;
    let lines: Vec<&str> = tail.lines().map(str::trim).collect();
    format!("{head} {}", lines.join("\n"))
}

#[test]
fn applying_a_fresh_export_changes_nothing() {
    let home = populated();
    for file in ["desired.xml", "desired.json"] {
        home.assert_silent(&[&format!("export {file}")]);
        let before = home.document();
        assert_eq!(
            home.pcs(&format!("apply {file}")),
            "Nothing to do: the configuration is as desired\n"
        );
        assert_eq!(
            home.pcs(&format!("apply {file} --plan")),
            "Nothing to do: the configuration already has these settings\n"
        );
        assert_eq!(home.document(), before);
    }
}

#[test]
fn apply_converges_to_the_exported_configuration_and_is_idempotent() {
    let home = populated();
    let wanted = content(&home);
    for file in ["desired.xml", "desired.json"] {
        home.assert_silent(&[&format!("export {file}")]);
        home.pcs("resource delete IP");
        home.assert_silent(&["property set maintenance-mode=true", "node unstandby ser1"]);
        home.pcs("resource create third ocf:test:Address ip=10.0.0.3");
        let spoilt = home.document();
        let plan = home.pcs(&format!("apply {file} --plan"));
        assert!(plan.starts_with("Plan (nothing has been changed):\n"), "{plan}");
        assert!(plan.contains("- primitive third") && plan.contains("+ primitive IP"), "{plan}");
        assert_eq!(home.document(), spoilt);
        let output = home.pcs(&format!("apply {file}"));
        assert!(
            output.starts_with("Applied:\n") && output.contains("  + primitive IP\n"),
            "{output}"
        );
        assert_eq!(content(&home), wanted, "{file}");
        assert_eq!(
            home.pcs(&format!("apply {file}")),
            "Nothing to do: the configuration is as desired\n"
        );
    }
}

#[test]
fn a_section_that_is_not_named_is_left_alone() {
    let home = populated();
    let before = content(&home);
    home.write("only.json", r#"{"configuration": {"$children": [{"tags": {}}]}}"#);
    assert_eq!(home.pcs("apply only.json"), "Applied:\n  - tag both\n");
    let after = content(&home);
    assert!(!after.contains("<tags"), "{after}");
    let without = |text: &str| -> Vec<String> {
        let kept = text.lines().filter(|line| !line.contains("tag") && !line.contains("obj_ref"));
        kept.map(str::to_owned).collect()
    };
    assert_eq!(without(&before), without(&after));
}

#[test]
fn cluster_managed_properties_are_excluded_from_the_desired_state() {
    let home = populated();
    let version = r#"<nvpair id="v" name="dc-version" value="9"/>"#;
    let text = home.document();
    let set = text.find("<nvpair").expect("a property");
    home.set_cib(&format!("{}{version}{}", &text[..set], &text[set..]));
    assert!(!home.pcs("export").contains("dc-version"));
    home.assert_silent(&["export desired.xml"]);
    let before = content(&home);
    home.assert_silent(&["property set no-quorum-policy=stop"]);
    home.pcs("apply desired.xml");
    assert_eq!(content(&home), before);
}

#[test]
fn an_invalid_desired_file_is_reported_and_changes_nothing() {
    let home = populated();
    let before = home.document();
    for (text, error) in [
        (
            "<primitive/>",
            "Error: the file must begin with <cib> or <configuration>, not with <primitive>; 'pcs export' writes a valid file\nexit 1\n",
        ),
        (
            "{\"a\": ",
            "Error: `bad` is not valid JSON: EOF while parsing a value at line 1 column 6\nexit 1\n",
        ),
        (
            "{\"cib\": 1}",
            "Error: `bad` is not a configuration as 'pcs export' writes it: `cib` in the file must be an object\nexit 1\n",
        ),
        (
            "<configuration><nodes><node uname=\"ser3\"/></nodes></configuration>",
            "Error: Node 'ser3' does not appear to exist in configuration\nError: Errors have occurred, therefore pcs is unable to continue\nexit 1\n",
        ),
        (
            "<configuration><resources><primitive id=\"x\"/></resources></configuration>",
            "Error: Unable to update cib\n<primitive id=\"x\"> lacks the attribute `class`\n<primitive id=\"x\"> lacks the attribute `type`\n`rsc` of <rsc_location id=\"location-web-ser2-30\"> is `web`, but there is nothing with this id\nCall failed: Update does not conform to the configured schema\n\n\nexit 1\n",
        ),
    ] {
        home.write("bad", text);
        assert_eq!(home.pcs("apply bad"), error);
        assert_eq!(home.document(), before);
    }
    let unknown = "<configuration><resourcen/></configuration>";
    home.write("bad", unknown);
    let output = home.pcs("apply bad");
    assert!(
        output
            .starts_with("Error: unknown section of the configuration: 'resourcen', allowed are: "),
        "{output}"
    );
    assert!(home.pcs("apply nothing.xml").contains("nothing.xml"));
}
