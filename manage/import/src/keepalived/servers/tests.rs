//! Tests of converting keepalived's virtual servers to directors.

use crate::{Facts, Source, import};

/// Imports a keepalived `virtual_server` block with this content. Returns the arguments of the
/// resulting `pcs director create` command, and the import's messages to the user.
fn director(content: &str) -> (Vec<String>, String) {
    let text = format!(
        "global_defs {{\nscript_user nobody\n}}\nvirtual_server 10.0.0.100 80 {{\nprotocol TCP\n{content}\n}}\n"
    );
    let source =
        Source { name: "keepalived.conf".to_owned(), node: None, bytes: text.into_bytes() };
    let plan = import(&[source], &Facts::default());
    let mut steps = plan.steps.iter().map(|planned| &planned.step);
    let step = steps
        .find(|step| matches!(step.action(), Some(action::Action::DirectorCreate(_))))
        .unwrap();
    (step.command_line().to_words().split_off(1), plan.remarks_text())
}

fn server(last: u8, check: &str) -> String {
    format!("real_server 10.0.0.{last} 80 {{\n{}\n}}\n", check.replace(';', "\n"))
}

#[test]
fn checks_keep_their_meaning() {
    for (check, wanted) in [
        ("HTTP_GET {;url {;path /a;};}", "status=200-299"),
        ("HTTP_GET {;url {;path /a;status_code 200-204 401;};}", "status=200-204,401"),
        ("HTTP_GET {;virtualhost a;url {;virtualhost b;};}", "virtualhost=b"),
        (
            "SSL_GET {;url {;path /a;regex \"all well\";};url {;path /b;status_code 401;};}",
            "check=https:/a expect='all well' status=200-299 https:/b status=401",
        ),
        ("DNS_CHECK {;name a.example;}", "check=dns:a.example type=SOA"),
        (
            "MISC_CHECK {;misc_path \"/bin/x 'a b' * %h\";}",
            "check=exec:user=nobody /bin/x 'a b' '*' %%h",
        ),
        ("MISC_CHECK {;misc_path /bin/x;user a b;}", "check=exec:user=a group=b /bin/x"),
    ] {
        let (words, _) = director(&server(1, check));
        assert!(words.iter().any(|word| word == wanted), "{check}: {words:?}");
    }
}

#[test]
fn servers_keep_requirements_that_differ() {
    let check = |code| format!("HTTP_GET {{;url {{;path /a;status_code {code};}};}}");
    let (words, _) = director(&(server(1, &check(200)) + &server(2, &check(401))));
    assert!(words.contains(&"server=10.0.0.2,check=http:/a status=401".to_owned()), "{words:?}");
}

#[test]
fn extra_words_after_a_value_are_used_or_reported() {
    let options = "quorum_up \"/bin/up a\" daemon\ninhibit_on_failure off\nlb_algo rr one\nlb_kind TUN type gre\n";
    let (words, remarks) =
        director(&(options.to_owned() + &server(1, "weight 2 two;TCP_CHECK {;retry 1 three;}")));
    assert!(words.contains(&"quorum_up=exec:user=daemon /bin/up a".to_owned()), "{words:?}");
    assert!(!words.contains(&"inhibit=yes".to_owned()), "{words:?}");
    for word in ["'one'", "'two'", "'three'", "type gre"] {
        assert!(remarks.contains(word), "{word}: {remarks}");
    }
}

#[test]
fn a_server_with_two_ports_is_one_server_with_direct_routing() {
    let (words, remarks) =
        director("lb_kind DR\nreal_server 10.0.0.1 81 {\n}\nreal_server 10.0.0.1 82 {\n}");
    assert_eq!(words.iter().filter(|word| word.starts_with("server=")).count(), 1, "{words:?}");
    assert!(remarks.contains("more than once"), "{remarks}");
}
