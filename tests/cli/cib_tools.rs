//! Tests `cibadmin`, `crm_attribute`, `crm_verify` and `crm_simulate` on files and shadow copies.

use crate::home::TestDir;

const RUNNING: &str = include_str!("../compare/tools/cibs/cib-running.xml");
const WITH_ACCESS_LISTS: &str = include_str!("../compare/tools/cibs/cib-access.xml");

fn with_cib(text: &str) -> TestDir {
    let home = TestDir::new();
    home.set_cib(text);
    home
}

#[test]
fn the_access_lists_of_a_file_apply_to_cib_user() {
    let home = with_cib(WITH_ACCESS_LISTS);
    let run = |user: &str, line: &str| home.tool(line, &[("CIB_user", user)]);
    for (user, line, ending) in [
        ("nobody", "crm_attribute -n enable-acl -G", "exit 4\n"),
        ("nobody", "crm_verify -L", "exit 4\n"),
        ("rita", "crm_attribute -n batch-limit -v 1", "exit 4\n"),
        ("rita", "crm_attribute -N ant -n site -q", "north\n"),
        ("kim", "crm_attribute -N ant -n site -q", "exit 105\n"),
    ] {
        let output = run(user, line);
        assert!(output.ends_with(ending), "{user}: {line}: {output}");
    }
    assert!(!home.document().contains("batch-limit"));
    assert_eq!(run("kim", "crm_attribute -n batch-limit -v 1"), "");
    assert!(home.document().contains("batch-limit"));
}

#[test]
fn a_cib_on_standard_input_can_be_read_but_not_changed() {
    let home = with_cib(RUNNING);
    let program = crate::program::path();
    let run = |words: &str| {
        home.shell(&format!("CIB_file=- {program} crm_attribute -n batch-limit {words} < cib.xml"))
    };
    assert_eq!(run("-q"), "5\n");
    assert!(run("-v 1").contains("a CIB from standard input cannot be changed"));
}

#[test]
fn a_pattern_changes_and_deletes_permanent_attributes() {
    let home = with_cib(RUNNING);
    assert_eq!(home.tool("crm_attribute -N ant -t nodes -P rack -v 9", &[]), "");
    assert_eq!(home.tool("crm_attribute -N ANT -q", &[]), "9\n9\nnorth\n");
    assert!(home.tool("crm_attribute -N ant -P rack -D", &[]).starts_with("Deleted "));
    assert_eq!(home.tool("crm_attribute -N ant -q", &[]), "north\n");
}

#[test]
fn the_last_scope_counts_and_an_unknown_one_replaces_no_cib() {
    let home = with_cib(RUNNING);
    assert_eq!(home.tool("cibadmin -Q -n -A //group -o nodes", &[]), "<nodes/>\n");
    assert!(home.tool("cibadmin -Q -o tickets", &[]).contains("<ticket_state "));
    assert!(home.tool("cibadmin -R -o resource -x cib.xml", &[]).ends_with("exit 78\n"));
    assert!(home.tool("cibadmin -d -f -o statsu -X <nvpair/>", &[]).ends_with("exit 78\n"));
}

#[test]
fn a_simulation_in_place_changes_the_shadow_copy_but_not_cib_file() {
    let home = with_cib(RUNNING);
    std::fs::write(home.path("shadow.try"), RUNNING).expect("a file");
    let shadow = [("CIB_shadow", "try"), ("CIB_shadow_dir", ".")];
    let line = "crm_simulate -L --in-place --node-down=bee -Q";
    assert_eq!(home.tool(line, &shadow), "");
    assert!(home.tool("cibadmin -Q", &shadow).contains("shop_monitor_10000"));
    assert!(home.tool(line, &[]).contains("stores nothing"));
    assert!(!home.document().contains("shop_monitor_10000"));
}

#[test]
fn crm_verify_takes_the_common_output_options() {
    let home = with_cib(RUNNING);
    assert_eq!(home.tool("crm_verify -L --text-fancy", &[]), "");
    assert_eq!(home.tool("crm_verify -L --output-as=xml --output-to=result.xml", &[]), "");
    let result = std::fs::read_to_string(home.path("result.xml")).expect("a file");
    assert!(result.contains("<status code=\"0\""), "{result}");
}

#[test]
fn the_version_has_an_xml_form() {
    for tool in ["crm_verify", "crm_simulate"] {
        let output = TestDir::new().tool(&format!("{tool} --version --output-as=xml"), &[]);
        assert!(output.contains("<version program=\"Pacemaker\" "), "{output}");
    }
}

#[test]
fn a_probe_that_finds_the_software_missing_is_no_failed_action() {
    let home = with_cib(include_str!("../compare/tools/cibs/mon-failed.xml"));
    let xml = home.tool("crm_simulate -L --show-failcounts --output-as=xml", &[]);
    assert_eq!(xml.matches("<failure ").count(), 3, "{xml}");
    let json: serde_json::Value =
        serde_json::from_str(&home.pcs("status --output-format=json")).expect("JSON");
    let actions = json["failed_actions"].as_array().expect("a list");
    let failed: Vec<_> = actions.iter().filter_map(|action| action["resource"].as_str()).collect();
    assert_eq!(failed, ["vip", "site", "db"]);
}

#[test]
fn crm_mon_selects_the_first_instance_of_a_unique_clone() {
    let home = with_cib(include_str!("../compare/tools/cibs/mon-shop.xml"));
    let xml = home.tool("crm_mon --resource=worker --output-as=xml", &[]);
    assert!(xml.contains("<resource id=\"worker:0\""), "{xml}");
    assert!(!xml.contains("<resource id=\"worker:1\""), "{xml}");
}

#[test]
fn crm_mon_refuses_a_wrong_level_or_output_file_without_xml() {
    let home = with_cib(RUNNING);
    assert_eq!(
        home.tool("crm_mon -m 4 --output-as=xml", &[]),
        "crm_mon: --fence-history: invalid level `4`; use 0 to 3\nexit 64\n"
    );
    let output = home.tool("crm_mon --output-as=xml --output-to=missing/state.xml", &[]);
    assert!(output.ends_with("exit 1\n"), "{output}");
}
