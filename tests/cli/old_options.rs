//! Tests undocumented and version-specific options of Pacemaker's tools that agents and scripts
//! use. The expected output comes from Pacemaker 2.1.5 and 3.0.0.

use crate::home::TestDir;

fn home() -> TestDir {
    let home = TestDir::new();
    home.assert_silent(&["resource create db ocf:test:Address ip=10.0.0.1 --no-default-ops"]);
    home
}

#[test]
fn old_names_of_options_do_what_the_new_ones_do() {
    let home = home();
    for (line, answer) in [
        ("crm_master --lifetime forever --attr-value 5 -r db -N ser1", ""),
        ("crm_master --lifetime forever --quiet --get-value -r db -N ser1", "5\n"),
        ("crm_failcount --get-value -r db -N ser1", "scope=status  name=fail-count-db value=0\n"),
        ("crm_failcount --resource-id db --query -q -N ser1", "0\n"),
        (
            "crm_failcount --delete-attr -r db -N ser1",
            "Dry run: skipping clean-up of db on ser1 due to CIB_file\n",
        ),
        ("crm_standby --attr-value on --attr-id away -N ser1", ""),
        ("crm_standby --get-value -N ser1", "scope=nodes  name=standby value=on\n"),
        ("crm_standby -N ser2", "scope=status  name=standby value=off\n"),
        ("crm_attribute --node-uname ser1 --attr-name rack --attr-value 7 --score", ""),
        ("crm_attribute -U ser1 -n rack -G", "scope=nodes  name=rack value=7\n"),
        ("crm_attribute --attr-id own --attr-name x --attr-value 5 --wait=local", ""),
        ("crm_attribute --name x -q", "5\n"),
        ("crm_resource -x cib.xml -r db -W", "resource db is NOT running\n"),
        ("crm_ticket -x cib.xml --info", ""),
    ] {
        assert_eq!(home.tool(line, &[]), answer, "{line}");
    }
    let document = home.document();
    assert!(document.contains("id=\"away\" name=\"standby\" value=\"on\""), "{document}");
    assert!(document.contains("id=\"own\" name=\"x\" value=\"5\""), "{document}");
}

#[test]
fn legacy_options_are_accepted_before_the_cluster_connection_fails() {
    let home = home();
    let nowhere = [("CIB_file", ""), ("SYSTOLE_ROOT", "nowhere")];
    for line in [
        "crm_node -C -l",
        "crm_node --corosync --list --output-as=xml",
        "attrd_updater -S status -n disk -v 5",
        "attrd_updater --section status -W local -n disk -v 5",
        "attrd_updater -P disk -D",
        "attrd_updater -n disk -Q --wait=cluster",
        "crmadmin -D --text-fancy",
    ] {
        let output = home.tool(line, &nowhere);
        assert!(output.contains("not currently running"), "{line}: {output}");
        assert!(output.ends_with("exit 102\n"), "{line}: {output}");
    }
}

#[test]
fn every_tool_shows_its_help_for_each_part_of_it() {
    let home = home();
    for line in [
        "attrd_updater --help-required",
        "cibadmin --help-commands",
        "crm_attribute --help-selections",
        "crm_mon --help-display",
        "crm_resource --help-locations",
        "crm_simulate --help-synthetic",
        "stonith_admin --help-fence",
    ] {
        let output = home.tool(line, &[]);
        assert!(output.contains("Usage: ") && !output.contains("exit "), "{line}: {output}");
    }
}

#[test]
fn an_answer_goes_into_the_file_that_is_named() {
    let home = home();
    assert_eq!(home.tool("crm_resource -l --output-to=list.txt", &[]), "");
    assert_eq!(home.read("list.txt"), "db\n");
    let printed = home.tool("crm_resource -l --output-to=none/list.txt", &[]);
    assert!(printed.starts_with("crm_resource: `none/list.txt` can't be written: "), "{printed}");
}

#[test]
fn the_options_of_the_cluster_and_of_resources_are_listed() {
    let home = home();
    let usual = home.tool("crm_attribute --list-options=cluster", &[]);
    assert!(usual.starts_with("Pacemaker cluster options\n\n"), "{usual}");
    let line = "    * Possible values: \"demote\", \"fence\", \"freeze\", \"ignore\", \"stop\" (default), \"suicide\"\n";
    assert!(usual.contains(line), "{usual}");
    assert!(!usual.contains("election-timeout"), "{usual}");
    let all = home.tool("crm_attribute --list-options=cluster --all", &[]);
    assert!(all.contains("  * ADVANCED OPTIONS:\n"), "{all}");
    assert!(all.contains("    * election-timeout: "), "{all}");
    let xml = home.tool("crm_resource --list-options=primitive --output-as=xml", &[]);
    assert!(
        xml.contains("<parameter name=\"target-role\" advanced=\"0\" generated=\"0\">"),
        "{xml}"
    );
    assert_eq!(
        home.tool("crm_attribute --list-options=bundle", &[]),
        "crm_attribute: Invalid --list-options value 'bundle'. Allowed values: cluster\nexit 64\n"
    );
}

#[test]
fn descriptions_of_resources_are_shown_where_they_are_asked_for() {
    let home = home();
    home.set_cib(&home.document().replace("id=\"db\"", "id=\"db\" description=\"the data\""));
    let lines = home.tool("crm_mon -1r --show-description", &[]);
    assert!(lines.contains("  * db\t(ocf:test:Address):\t Stopped (the data)\n"), "{lines}");
    assert!(!home.tool("crm_mon -1r", &[]).contains("the data"));
    let xml = home.tool("crm_mon --output-as=xml --show-description", &[]);
    assert!(xml.contains(" nodes_running_on=\"0\" description=\"the data\"/>"), "{xml}");
}

#[test]
fn a_file_is_shown_once() {
    let home = home();
    assert!(home.tool("crm_mon -x cib.xml", &[("CIB_file", "")]).contains("Active Resources:"));
    assert!(home.tool("crm_mon", &[]).contains("Active Resources:"));
}
