//! Tests `crm_ticket` on a file. The expected output comes from Pacemaker 2.1.5 and 3.0.0, except
//! where they drop a part of the command.

use crate::home::TestDir;

/// Runs `crm_ticket` and returns its output, followed by the exit status if that is not 0.
fn ticket(home: &TestDir, arguments: &str) -> String {
    home.tool(&format!("crm_ticket {arguments}"), &[])
}

const NEW_T: &str =
    "crm_ticket: no constraint names the new ticket 'T', so it affects no resource\n";

#[test]
fn the_calls_of_booth_work() {
    let home = TestDir::new();
    assert!(ticket(&home, "-g -t any-ticket-name").ends_with("exit 4\n"));
    assert!(ticket(&home, "-t T -q").ends_with("exit 105\n"));
    assert!(!home.document().contains("ticket"));
    assert_eq!(
        ticket(&home, "-t T -g --force -S owner -v-5 -S expires -v1900000000 -S term -v3"),
        NEW_T
    );
    let last = ticket(&home, "-t T -G last-granted --quiet");
    let state = |granted, owner| {
        format!(
            "State XML:\n\n<ticket_state id=\"T\" granted=\"{granted}\" last-granted=\"{}\" \
             owner=\"{owner}\" expires=\"1900000000\" term=\"3\"/>\n",
            last.trim().parse::<u64>().unwrap()
        )
    };
    assert_eq!(ticket(&home, "-t T -q"), state(true, -5));
    assert_eq!(ticket(&home, "-t T -r --force -S owner --attr-value=-1"), "");
    assert_eq!(ticket(&home, "-t T -q"), state(false, -1));
}

#[test]
fn all_changes_of_one_call_are_applied_or_none() {
    let home = TestDir::new();
    assert_eq!(ticket(&home, "-t T -s -S a -v 1 -v 2 -S b -S c -v 3"), "");
    assert_eq!(ticket(&home, "-t T -D a -D b -S b -v 4"), "");
    assert_eq!(ticket(&home, "-L"), "T\trevoked [standby] (standby=true, b=4, c=3)\n");
    let before = home.document();
    for (arguments, error, code) in [
        ("-a -S d", "Must supply value with -v for -S d", 64),
        ("-S x -S y -v 1", "Must supply value with -v for -S x", 64),
        ("-a -v 2", "Must supply attribute name with -S for -v 2", 64),
        ("-a -S id -v x", "cannot be set", 64),
        ("-a -S 1<2 -v x", "not a valid attribute name", 64),
        ("-g -f -S expires -v soon", "must be a number of seconds", 64),
        ("-a -l", "--info cannot be combined with a change", 64),
        ("-a -C", "--cleanup cannot be combined", 64),
        ("-a -S granted -v true", "please specify --force", 107),
        ("-a -D granted", "please specify --force", 107),
    ] {
        let output = ticket(&home, &format!("-t T {arguments}"));
        assert!(output.contains(error) && output.ends_with(&format!("exit {code}\n")), "{output}");
        assert_eq!(home.document(), before, "{arguments}");
    }
}

#[test]
fn the_last_of_two_opposite_options_counts() {
    let home = TestDir::new();
    assert_eq!(ticket(&home, "-t T -a -s") + &ticket(&home, "-t T -g -r -f"), "");
    assert_eq!(ticket(&home, "-l"), "T\trevoked [standby]\n");
}

#[test]
fn only_a_granted_ticket_needs_force_to_be_cleaned_up() {
    let home = TestDir::new();
    assert!(ticket(&home, "-t T -C").ends_with("No such ticket 'T'\nexit 105\n"));
    assert_eq!(ticket(&home, "-t T -g -f") + &ticket(&home, "-t U -s"), NEW_T);
    assert!(ticket(&home, "-t T -C").ends_with("exit 4\n"));
    assert_eq!(ticket(&home, "-t U -C"), "Cleaned up U\n");
    assert_eq!(ticket(&home, "-w"), "T\n");
    assert_eq!(ticket(&home, "-t T -C -f"), "Cleaned up T\n");
    assert_eq!(ticket(&home, "-w"), "");
}

#[test]
fn a_grant_or_revocation_of_an_unknown_ticket_suggests_a_known_one() {
    let home = TestDir::new();
    assert_eq!(ticket(&home, "-t shop -s") + &ticket(&home, "-t shop -g -f"), "");
    for arguments in ["-t shpo -g -f", "-t shops -r -f"] {
        let output = ticket(&home, arguments);
        assert!(output.ends_with("affects no resource; did you mean 'shop'?\n"), "{output}");
    }
    assert_eq!(ticket(&home, "-w"), "shop\nshops\nshpo\n");
}

#[test]
fn queries_and_errors_have_an_xml_form() {
    let home = TestDir::new();
    assert_eq!(ticket(&home, "-t T -s -S owner -v 7"), "");
    for (arguments, expected) in [
        ("-l", r#"<ticket id="T" status="revoked" standby="true" owner="7"/>"#),
        ("-q", r#"<ticket id="T" standby="true" owner="7"/>"#),
        ("-t T -G owner", r#"<attribute name="owner" value="7"/>"#),
        ("-t T -g", r#"<status code="107" "#),
        ("-t U -D owner", r#"<status code="105" "#),
        ("-t U -C -f", r#"<status code="0" "#),
    ] {
        let output = ticket(&home, &format!("{arguments} --output-as=xml"));
        assert!(output.contains(expected), "{arguments}: {output}");
    }
}
