//! Tests `pcs import`. The expected result for each file type is in `manage/import/tests/samples`.

use crate::home::TestDir;

fn heartbeat() -> TestDir {
    let home = TestDir::new();
    home.write(
        "ha.d/ha.cf",
        "node ser1 ser2\ndeadtime 10\nping 192.0.2.1\nrespawn hacluster ipfail\n",
    );
    home.write("ha.d/haresources", "ser1 10.0.0.9/24/eth0 10.0.0.10\n");
    home.write("ha.d/authkeys", "auth 1\n1 sha1 geheim\n");
    home.write("ha.d/README", "nothing to import");
    home
}

#[test]
fn the_files_of_a_directory_become_commands_that_are_a_script() {
    let home = heartbeat();
    let printed = home.pcs_without_file("import ha.d");
    assert!(
        printed.contains("pcs cluster setup linux-ha ser1 ser2 totem token=10000\n"),
        "{printed}"
    );
    assert!(printed.contains("#   ha.d/authkeys: the cluster generates its own key"), "{printed}");
    assert!(!printed.contains("geheim") && !printed.contains("exit "), "{printed}");
    // Run the printed configuration commands in a shell.
    let (_, commands) = printed.split_once("# Settings of the whole").expect("commands");
    let commands = format!("#{commands}");
    home.write("commands", &commands);
    let output = home.shell(". ./commands");
    assert!(!output.contains("Error"), "{output}");
    let typed = home.document();
    assert!(
        typed.contains("ip-10.0.0.10") && typed.contains("score-attribute=\"pingd\""),
        "{typed}"
    );
    let applied = heartbeat();
    let output = applied.pcs("import ha.d --apply");
    assert!(output.starts_with("Configured by "), "{output}");
    // `--apply` produces the same configuration in a single change.
    let content = |text: &str| text.split_once("<configuration").map(|(_, rest)| rest.to_owned());
    assert_eq!(content(&applied.document()), content(&typed));
}

#[test]
fn nothing_is_configured_when_a_command_is_refused() {
    let home = TestDir::new();
    home.write("haresources", "ser1 10.0.0.9 no-such-unit-anywhere\n");
    let before = home.document();
    let output = home.pcs("import haresources --apply");
    assert!(
        output.contains("nothing was configured: pcs resource create no-such-unit-anywhere"),
        "{output}"
    );
    assert!(output.ends_with("exit 1\n"), "{output}");
    assert_eq!(home.document(), before);
}

#[test]
fn a_plan_changes_nothing() {
    let home = heartbeat();
    let before = home.document();
    let output = home.pcs("import ha.d --plan");
    assert!(output.contains("Plan (nothing has been changed):"), "{output}");
    assert!(output.contains("+ group service"), "{output}");
    assert_eq!(home.document(), before);
}

#[test]
fn an_unrecognized_directive_gives_a_failure_exit_status() {
    let home = TestDir::new();
    home.write("ha.cf", "node ser1 ser2\nfrobnicate 7\n");
    let printed = home.pcs_without_file("import ha.cf");
    assert!(
        printed.contains("#   ha.cf:2: unknown directive 'frobnicate' in ha.cf\n"),
        "{printed}"
    );
    assert!(printed.ends_with("exit 1\n"), "{printed}");
    let json = home.pcs_without_file("import ha.cf --output-format=json");
    assert!(json.contains("\"kind\": \"unread\"") && json.contains("\"line\": 2"), "{json}");
    assert!(home.pcs("import ha.cf --apply").contains("not understood, use --force to override"));
    assert_eq!(
        home.pcs_without_file("import missing.cf"),
        "Error: Unable to read 'missing.cf': No such file or directory\nexit 1\n"
    );
}

#[test]
fn import_keeps_properties_of_a_cluster_with_explicit_settings_or_resources() {
    for chosen in
        ["property set stonith-enabled=true", "resource create own ocf:test:Address ip=10.0.0.1"]
    {
        let home = heartbeat();
        home.assert_silent(&[chosen]);
        let settings = || {
            let document = home.document();
            let (settings, _) = document.split_once("</crm_config>").expect("settings");
            settings.split_once("<crm_config>").expect("settings").1.to_owned()
        };
        let before = settings();
        let output = home.pcs("import ha.d --apply");
        assert!(output.contains("\n  pcs property set stonith-enabled=false\n"), "{output}");
        assert!(output.contains("Configured by "), "{output}");
        assert_eq!(settings(), before);
    }
}

#[test]
fn fencing_by_watchdogs_stays_on() {
    let home = heartbeat();
    let watchdog = r#"name="have-watchdog" value="true""#;
    home.set_cib(&home.document().replace(r#"name="stonith-enabled" value="false""#, watchdog));
    let output = home.pcs("import ha.d --apply");
    assert!(output.contains("\n  pcs property set stonith-enabled=false\n"), "{output}");
    assert!(!home.document().contains("name=\"stonith-enabled\""), "{}", home.document());
}

#[test]
fn import_skips_commands_for_unknown_nodes_and_applies_the_rest() {
    let home = TestDir::new();
    home.write(
        "crm.txt",
        "node n7 attributes site=paris\nprimitive a Dummy op monitor interval=9\n",
    );
    let output = home.pcs("import crm.txt --apply");
    assert!(output.contains("pcs node attribute n7 site=paris\n"), "{output}");
    assert!(output.contains("Configured by 1 commands"), "{output}");
}

#[test]
fn every_command_can_be_forced() {
    let home = TestDir::new();
    home.write(
        "crm.txt",
        "primitive a Dummy\ntag parts a\nalert mailer /bin/mailer to you\nproperty nonsense\n",
    );
    assert!(home.pcs("import crm.txt --apply").contains("use --force to override"));
    let output = home.pcs("import crm.txt --apply --force");
    assert!(output.contains("Configured by 4 commands"), "{output}");
}

#[test]
fn a_printed_command_that_needs_force_has_it() {
    let home = TestDir::new();
    home.write(
        "crm.txt",
        "primitive a ocf:pacemaker:Dummy\nprimitive v1 ocf:pacemaker:Dummy meta remote-node=gu\n",
    );
    assert!(home.pcs("import crm.txt").contains("crm.txt:2: this command is refused"));
    let printed = home.pcs("import crm.txt --force");
    let forced: Vec<&str> = printed.lines().filter(|line| line.ends_with(" --force")).collect();
    assert!(matches!(forced[..], [line] if line.contains(" create v1 ")), "{printed}");
    home.write("commands", &printed);
    let output = home.shell(". ./commands");
    assert!(!output.contains("Error") && home.document().contains(r#"id="v1""#), "{output}");
}

#[test]
fn fence_devices_keep_the_locations_and_the_role_of_their_group_or_clone() {
    let text = "primitive a ocf:pacemaker:Dummy\nprimitive f1 stonith:fence_nowhere\n\
                primitive f2 stonith:fence_nowhere\nprimitive f3 stonith:fence_nowhere\n\
                group fg f1 f2 meta target-role=Stopped\nclone node1 f3\n\
                location l fg -inf: n1\nlocation m a 100: node1\ntag t fg\n";
    let home = TestDir::new();
    home.write("crm.txt", text);
    let printed = home.pcs("import crm.txt");
    assert!(!printed.contains("exit "), "{printed}");
    for wanted in ["add l f1 n1 ", "add l-2 f2 n1 ", "add m a node1 ", "tag create t f1 f2\n"] {
        assert!(printed.contains(wanted), "{wanted}: {printed}");
    }
    let stopped = printed.lines().filter(|line| line.contains("target-role=Stopped"));
    let stopped: Vec<&str> = stopped.filter_map(|line| line.split(' ').nth(3)).collect();
    assert_eq!(stopped, ["f1", "f2"], "{printed}");
    for constraint in [
        "colocation x inf: a node1",
        "colocation x inf: a f3",
        "order x Mandatory: node1:start a",
        "colocation x -inf: t a",
    ] {
        home.write("crm.txt", &format!("{text}{constraint}\n"));
        let printed = home.pcs("import crm.txt");
        assert!(printed.contains("crm.txt:10: 'x' is not imported"), "{printed}");
        assert!(!printed.contains("id=x") && printed.ends_with("exit 1\n"), "{printed}");
    }
}

#[test]
fn a_remark_in_haresources_that_may_hold_services_is_not_understood() {
    let home = heartbeat();
    for (rest, shown, is_understood) in [
        ("my~svc httpd", "my~svc httpd", false),
        ("mysql,", "mysql,", false),
        ("~svc httpd", "~svc httpd", false),
        ("~svc db::geheim", "~svc db::***", false),
        ("网站 服务", "网站 服务", true),
    ] {
        home.write("ha.d/haresources", &format!("ser1 10.0.0.9/24/eth0 {rest}\n"));
        let printed = home.pcs_without_file("import ha.d");
        assert!(printed.contains(&format!("'{shown}' is read as a comment")), "{printed}");
        assert_eq!(!printed.ends_with("exit 1\n"), is_understood, "{printed}");
        assert!(!printed.contains("geheim"), "{printed}");
    }
}

#[test]
fn files_that_one_includes_are_read_from_their_folder() {
    let home = TestDir::new();
    home.write("k/keepalived.conf", "include conf.d/*.conf\ninclude more/web.conf\n");
    home.write(
        "k/conf.d/one.conf",
        "virtual_server 10.0.0.9 80 {\n protocol TCP\n real_server 10.0.0.11 80 {\n }\n}\n",
    );
    let printed = home.pcs_without_file("import k/keepalived.conf");
    assert!(printed.contains("10.0.0.9:80 server=10.0.0.11"), "{printed}");
    assert!(
        printed.contains("k/keepalived.conf:2: the file includes more/web.conf; also import"),
        "{printed}"
    );
}

/// Returns the CIB without its version attributes.
fn configuration(home: &TestDir) -> String {
    home.document().split_once("<configuration").expect("a configuration").1.to_owned()
}

#[test]
fn crmsh_syntax_that_pcs_refuses_is_rewritten() {
    let text = r#"primitive a ocf:pacemaker:Dummy
primitive b ocf:pacemaker:Dummy
primitive c ocf:pacemaker:Dummy
primitive st stonith:fence_nowhere
primitive st2 stonith:fence_nowhere
xml <primitive id="x" class="ocf" provider="pacemaker" type="Dummy"/>
group g a st b
clone devices st2
clone xs x
order in-group Mandatory: a b
order on-tag Mandatory: c both
location l devices -inf: ser1
tag both g xs
location near both 5: ser1
colocation together 5: both c
fencing_topology ser1: st
"#;
    let home = TestDir::new();
    home.write("crm.txt", text);
    let printed = home.pcs_without_file("import crm.txt");
    assert!(!printed.contains("exit "), "{printed}");
    assert!(
        printed
            .contains("crm.txt:10: 'in-group' is not needed, because the group 'g' has this order"),
        "{printed}"
    );
    assert!(printed.contains("\npcs resource group add g a b\n"), "{printed}");
    assert!(printed.contains(" order set c set g xs sequential=false "), "{printed}");
    assert!(printed.contains(" location add near-2 xs ser1 "), "{printed}");
    assert!(printed.contains("\npcs constraint location add l st2 ser1 "), "{printed}");
    let output = home.pcs("import crm.txt --apply --force");
    assert!(output.starts_with("Configured by ") && !output.contains("refused"), "{output}");
    assert!(home.document().contains(r#"<clone id="xs">"#), "{}", home.document());
}

#[test]
fn a_refused_command_is_listed_with_its_line_and_not_printed() {
    let home = TestDir::new();
    home.write(
        "crm.txt",
        "primitive a ocf:test:Address ip=10.0.0.1\nprimitive b ocf:test:Address ip=10.0.0.2\ngroup g a b\n\
         order backwards inf: b a\nprimitive twin ocf:test:Address ip=10.0.0.1\n\
         primitive elsewhere ocf:other:Agent a=b\n",
    );
    let printed = home.pcs("import crm.txt");
    for line in [4, 5] {
        assert!(printed.contains(&format!("crm.txt:{line}: this command is refused")), "{printed}");
    }
    assert!(
        !printed.contains("\npcs constraint order") && printed.ends_with("exit 1\n"),
        "{printed}"
    );
    // The agent does not have to be installed if the commands are only printed.
    assert!(printed.contains("\npcs resource create elsewhere "), "{printed}");
    let before = home.document();
    assert!(home.pcs("import crm.txt --apply").ends_with("exit 1\n"));
    assert_eq!(home.document(), before);
    assert!(home.pcs("import crm.txt --apply --force").contains("Configured by 5 commands"));
    let once = home.document();
    assert!(home.pcs("import crm.txt --apply --force").contains("has this id already"));
    assert_eq!(home.document(), once);
}

#[test]
fn applying_gives_the_configuration_of_the_typed_commands() {
    let crm = "primitive a ocf:pacemaker:Dummy\nprimitive b ocf:pacemaker:Dummy\nprimitive c ocf:pacemaker:Dummy\n\
               primitive d ocf:pacemaker:Dummy\nprimitive e ocf:pacemaker:Dummy\n\
               group g d b a c meta priority=1\nclone gs g\ncolocation k inf: e a\n\
               location l e rule 5: defined x rule 7: defined y\n";
    let balancer = "virtual=10.0.0.9:80\n real=10.0.0.11:80 gate\nvirtual=10.0.0.10:80\n real=10.0.0.11:80 gate\n";
    let pings = "node ser1 ser2\nping 10.0.0.1\nping_group a 10.0.0.2\nping_group b 10.0.0.3\nrespawn root ipfail\n";
    for files in [
        &[("crm.txt", crm)][..],
        &[
            ("ha.cf", pings),
            ("haresources", "ser1 10.0.0.8 10.0.0.9 10.0.0.7 10.0.0.6 ldirectord\nser2 10.0.0.5\n"),
            ("ldirectord.cf", balancer),
        ],
    ] {
        let names = files.iter().map(|(name, _)| *name).collect::<Vec<_>>().join(" ");
        let [typed, applied] = [TestDir::new(), TestDir::new()];
        for home in [&typed, &applied] {
            files.iter().for_each(|(name, text)| home.write(name, text));
        }
        let printed = typed.pcs(&format!("import {names}"));
        let (_, commands) = printed.split_once("# Configure the service:").expect("commands");
        typed.write("commands", commands);
        let output = typed.shell(". ./commands");
        assert!(!output.contains("Error"), "{output}");
        let output = applied.pcs(&format!("import {names} --apply"));
        assert_eq!(configuration(&applied), configuration(&typed), "{output}");
    }
}

#[test]
fn input_past_a_limit_is_refused_as_a_whole() {
    let home = TestDir::new();
    let rules =
        format!("location l {{ {} }} {}", "r ".repeat(2_000), "rule 1: defined a ".repeat(100));
    for (name, text, reason) in [
        ("keepalived.conf", "# a remark\n".repeat(1_600_000), "limit of 16 MiB"),
        ("keepalived.conf", "\n".repeat(1_000_001), "limit of 1000000 lines"),
        ("keepalived.conf", "block {\n".repeat(33), ":33: blocks are nested more than 32 levels"),
        (
            "haresources",
            "a \\\n".repeat(10_002),
            ":1: the line exceeds the limit of 10000 continued",
        ),
        (
            "haresources",
            "a ".repeat(40_000),
            ":1: the line, with its continuations, exceeds the limit of 64 KiB",
        ),
        (
            "crm.txt",
            "node a\nlocation l r rule 1: a eq \0\n".to_owned(),
            ":2: the file is not text; it contains a NUL",
        ),
        ("crm.txt", rules, ":1: the result exceeds the limit of 100000 commands"),
    ] {
        home.write(name, &text);
        let output = home.pcs(&format!("import {name} --apply --force"));
        assert!(
            output.contains(reason) && output.ends_with("nothing was imported\nexit 1\n"),
            "{output}"
        );
    }
    home.write("k/keepalived.conf", "include ../k/keepalived.conf\ninclude *.part\n");
    for number in 0..1_000 {
        std::fs::write(home.path(&format!("k/{number}.part")), "").expect("a file");
    }
    assert!(home.pcs_without_file("import k").contains("limit of 1000 files"));
}

#[test]
fn routes_do_not_make_a_file_haresources_and_a_guess_is_reported() {
    let home = TestDir::new();
    let routes =
        (1..9).map(|number| format!("10.{number}.0.0/16 via 192.0.2.254\n")).collect::<String>();
    let text = format!(
        "vrrp_instance a {{\ninterface eth0\nvirtual_ipaddress {{\n192.0.2.9\n}}\nvirtual_routes {{\n{routes}}}\n}}\n"
    );
    for name in ["keepalived.conf", "copy"] {
        home.write(name, &text);
        let printed = home.pcs_without_file(&format!("import ser1={name}"));
        assert!(
            printed.contains("gateway=192.0.2.254") && !printed.contains("systemd:via"),
            "{printed}"
        );
        assert_eq!(printed.contains(": read as keepalived.conf"), name == "copy", "{printed}");
    }
}

#[test]
fn a_named_address_replaces_a_name_that_gives_no_link() {
    let home = TestDir::new();
    home.write("ha.cf", "ucast eth1 10.0.9.2\nnode localhost 10.0.0.2\n");
    let printed = home.pcs_without_file("import ha.cf localhost=10.0.9.1 10.0.0.2=10.0.9.2");
    assert!(printed.contains("pcs host auth localhost addr=10.0.9.1 "), "{printed}");
    assert!(printed.contains("the cluster's only link"), "{printed}");
}

#[test]
fn a_name_that_is_a_keyword_of_pcs_is_applied_but_not_printed() {
    let home = TestDir::new();
    home.write(
        "crm.txt",
        "primitive then ocf:pacemaker:Dummy\nprimitive list ocf:pacemaker:Dummy\n\
         order o inf: then list\nlocation l list rule 5: defined x\n",
    );
    let printed = home.pcs("import crm.txt");
    assert!(
        printed.contains("crm.txt:3: this command is refused (pcs would read 'then'"),
        "{printed}"
    );
    assert!(printed.contains("\npcs constraint location resource%list rule "), "{printed}");
    let output = home.pcs("import crm.txt --apply");
    assert!(output.starts_with("Configured by 4 commands"), "{output}");
    assert!(home.document().contains(r#"first="then""#), "{}", home.document());
}

#[test]
fn each_secret_has_its_own_variable_and_a_repeated_option_counts_once() {
    let home = TestDir::new();
    home.write(
        "crm.txt",
        "alert a /bin/true to one attributes password=geheim to two attributes password=s3cret\n\
         rsc_defaults priority=1 priority=2\n",
    );
    let printed = home.pcs("import crm.txt");
    for wanted in ["#   a_1_password=\n#   a_2_password=\n", "update priority=1\n", "given twice"] {
        assert!(printed.contains(wanted), "{wanted}: {printed}");
    }
    assert!(!printed.contains("geheim") && !printed.contains("exit "), "{printed}");
}

#[test]
fn json_has_the_refused_and_the_skipped_steps_without_secrets() {
    let home = TestDir::new();
    home.write(
        "crm.txt",
        "property stonith-enabled=true\nnode n7 attributes site=paris\n\
         primitive a ocf:pacemaker:Dummy\nprimitive 1b ocf:pacemaker:Dummy params passwd=geheim\n",
    );
    let output = home.pcs("import crm.txt --apply --force --output-format=json");
    assert!(!output.contains("geheim"), "{output}");
    let mut values = serde_json::Deserializer::from_str(&output).into_iter::<serde_json::Value>();
    let json = values.next().expect("a value").expect("JSON");
    assert_eq!(json["applied"], 1, "{output}");
    assert_eq!(json["refused"][0]["line"], 4, "{output}");
    assert_eq!(json["skipped"][0]["kind"], "own-settings", "{output}");
    assert_eq!(json["skipped"][1]["kind"], "unknown-node", "{output}");
}

#[test]
fn fencing_is_turned_on_only_with_a_device() {
    let home = TestDir::new();
    let property = "property stonith-enabled=true\n";
    home.write("crm.txt", property);
    let printed = home.pcs("import crm.txt");
    assert!(printed.contains("crm.txt:1: fencing is on, but there is no fence"), "{printed}");
    assert!(printed.ends_with("exit 1\n"), "{printed}");

    home.write("crm.txt", &format!("{property}primitive f stonith:external/gone params tag=a\n"));
    let printed = home.pcs("import crm.txt");
    assert!(printed.contains("\npcs stonith create f external/gone tag=a "), "{printed}");
    assert!(home.pcs("import crm.txt --apply").ends_with("exit 1\n"));

    let device = "primitive f stonith:external/sbd params sbd_device=/dev/disk/by-id/a\n";
    home.write("crm.txt", &format!("{property}{device}"));
    let output = home.pcs("import crm.txt --apply");
    assert!(!output.ends_with("exit 1\n"), "{output}");
    assert!(home.document().contains(r#"type="external/sbd""#), "{}", home.document());
}

#[test]
fn the_files_of_corosync_and_pacemaker_point_to_the_move() {
    let home = TestDir::new();
    home.write("corosync.conf", "totem {\n version: 2\n}\n");
    home.write("old.xml", "<cib epoch=\"1\">\n</cib>\n");
    for name in ["corosync.conf", "old.xml"] {
        let printed = home.pcs(&format!("import {name}"));
        assert!(printed.contains("see 'systole move-over check'"), "{printed}");
        assert!(printed.ends_with("exit 1\n"), "{printed}");
    }
}
