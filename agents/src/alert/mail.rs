//! The `systole:mail` alert, which sends a mail for each event. The recipient is an address or a
//! list of addresses.

use std::time::{Duration, SystemTime};

use lettre::address::{Address, Envelope};
use lettre::message::header::{ContentType, To};
use lettre::message::{Mailbox, Mailboxes, Message};
use lettre::transport::smtp::authentication::Credentials;
use lettre::transport::smtp::client::{Tls, TlsParameters};
use lettre::transport::smtp::extension::ClientId;
use lettre::{SmtpTransport, Transport as _};
use model::mail::{MailAddress, SMTP_SECURITY, is_domain};

use super::Alert;

/// The SMTP timeout. It is shorter than the alert's own timeout of 30 seconds.
const SMTP_TIMEOUT: Duration = Duration::from_secs(20);

pub(super) fn send(alert: &Alert) -> Result<(), String> {
    let local = LocalHost::read();
    let message = message(alert, &local)?;
    let transport = transport(alert, &local)?;
    let (host, port) = server(alert)?;
    let text = message.formatted();
    let mut errors = Vec::new();
    // Send to each address separately, because lettre aborts the whole mail if the server rejects
    // one recipient.
    for recipient in message.envelope().to() {
        let envelope = Envelope::new(message.envelope().from().cloned(), vec![recipient.clone()])
            .map_err(|error| error.to_string())?;
        let Err(error) = transport.send_raw(&envelope, &text) else { continue };
        let is_implied =
            alert.option("smtp_user").is_some() && alert.option("smtp_security").is_none();
        let advice = match is_implied && error.is_client() {
            true => "; smtp_security=none allows a log-in without TLS",
            false => "",
        };
        errors.push(format!(
            "cannot send the mail to {recipient} through {host}:{port} (option smtp_server): {error}{advice}"
        ));
        if error.status().is_none() {
            break;
        }
    }
    if errors.is_empty() { Ok(()) } else { Err(errors.join("; ")) }
}

fn transport(alert: &Alert, local: &LocalHost) -> Result<SmtpTransport, String> {
    let (host, port) = server(alert)?;
    let hello = alert.option("smtp_helo_name").unwrap_or(&local.full_name);
    if !is_domain(hello) {
        return Err(format!("'{}' is not a host name: set smtp_helo_name", hello.escape_debug()));
    }
    let mut transport = SmtpTransport::builder_dangerous(host)
        .port(port)
        .timeout(Some(SMTP_TIMEOUT))
        .hello_name(ClientId::Domain(hello.to_owned()));
    let user = alert.option("smtp_user");
    let parameters = || TlsParameters::new(host.to_owned()).map_err(|error| error.to_string());
    // Send a password unencrypted only if the user explicitly configures that.
    let default = if user.is_some() { "starttls" } else { "none" };
    transport = match alert.option("smtp_security").unwrap_or(default) {
        "none" => transport,
        "starttls" => transport.tls(Tls::Required(parameters()?)),
        "tls" => transport.tls(Tls::Wrapper(parameters()?)),
        other => {
            return Err(format!("smtp_security={other}: use one of {}", SMTP_SECURITY.join(", ")));
        }
    };
    if let Some(user) = user {
        let password = alert.option("smtp_password").unwrap_or_default();
        transport = transport.credentials(Credentials::new(user.to_owned(), password.to_owned()));
    }
    Ok(transport.build())
}

/// The names of this host.
struct LocalHost {
    name: String,
    /// The fully qualified name, if `/etc/hosts` has one. Strict servers reject an SMTP greeting
    /// without a domain.
    full_name: String,
}

impl LocalHost {
    fn read() -> Self {
        let name = nix::unistd::gethostname().unwrap_or_default().to_string_lossy().into_owned();
        Self::new(name, &std::fs::read_to_string("/etc/hosts").unwrap_or_default())
    }

    fn new(name: String, hosts: &str) -> Self {
        let prefix = format!("{name}.");
        let full_name = hosts
            .lines()
            .flat_map(|line| line.split('#').next().unwrap_or_default().split_whitespace().skip(1))
            .find(|candidate| candidate.starts_with(&prefix) && is_domain(candidate))
            .map_or_else(|| name.clone(), str::to_owned);
        Self { name, full_name }
    }

    /// Converts an address to a mailbox. If the address has no domain, this host's name is used.
    fn mailbox(&self, address: MailAddress) -> Result<Mailbox, String> {
        let (user, domain) = (&address.user, address.domain.as_ref().unwrap_or(&self.full_name));
        // lettre refuses the `_` that some host names have, so it checks the domain without it.
        Address::new(user, domain.replace('_', "-"))
            .map_err(|error| format!("'{user}@{domain}' is not a mail address: {error}"))?;
        Ok(Mailbox::new(address.name.clone(), Address::new_dangerous(user, domain)))
    }
}

fn server(alert: &Alert) -> Result<(&str, u16), String> {
    let text = alert.option("smtp_server").unwrap_or("localhost");
    let usual = match alert.option("smtp_security") {
        Some("tls") => 465,
        Some("starttls") => 587,
        _ => 25,
    };
    match text.rsplit_once(':') {
        // This is an IPv6 address without a port.
        Some((host, _)) if host.contains(':') && !host.ends_with(']') => {
            Ok((text.trim_start_matches('[').trim_end_matches(']'), usual))
        }
        Some((host, port)) => {
            let port = port
                .parse()
                .map_err(|_| format!("smtp_server={text}: '{port}' is not a valid port"))?;
            Ok((host.trim_start_matches('[').trim_end_matches(']'), port))
        }
        None => Ok((text, usual)),
    }
}

fn message(alert: &Alert, local: &LocalHost) -> Result<Message, String> {
    let host = &local.name;
    let default = format!("cluster@{host}");
    let from = MailAddress::parse(alert.option("mail_from").unwrap_or(&default))
        .map_err(|error| format!("mail_from: {error}"))?;
    let recipients = MailAddress::parse_list(alert.recipient("an address")?)
        .map_err(|error| format!("the recipient {error}"))?;
    let mut text = format!("{}\n\n", alert.summary());
    for name in ["timestamp", "node", "rsc", "task", "desc", "rc", "target_rc"] {
        let value = alert.value(name);
        if !value.is_empty() {
            text.push_str(&format!("{name}: {value}\n"));
        }
    }
    text.push_str(&format!("\nSent by {host}. For details, run 'pcs status history' there.\n"));
    let time = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default().as_nanos();
    let id = format!("<{time}.{}@{}>", std::process::id(), local.full_name);
    let from = local.mailbox(from)?;
    let to: Mailboxes =
        recipients.into_iter().map(|to| local.mailbox(to)).collect::<Result<_, _>>()?;
    // Set the envelope explicitly. Otherwise lettre parses the To header again and loses recipients
    // such as `j@[10.0.0.1]`.
    let addresses = to.iter().map(|mailbox| mailbox.email.clone()).collect();
    let envelope =
        Envelope::new(Some(from.email.clone()), addresses).map_err(|error| error.to_string())?;
    // The builder refuses a sender with `_` in its domain, so the real one is set afterwards.
    let placeholder = Mailbox::new(None, Address::new_dangerous("cluster", "localhost"));
    let message = Message::builder()
        .from(placeholder)
        .message_id(Some(id))
        .header(To::from(to))
        .envelope(envelope)
        .subject(format!("Cluster: {}", alert.summary()))
        .header(ContentType::TEXT_PLAIN)
        .body(text);
    let mut message = message.map_err(|error| format!("the mail cannot be written: {error}"))?;
    message.headers_mut().set(lettre::message::header::From::from(Mailboxes::from(from)));
    Ok(message)
}

#[cfg(test)]
mod tests {
    use std::io::{BufRead as _, BufReader, Write as _};
    use std::net::TcpListener;

    use super::super::tests::failed_monitor;
    use super::*;

    /// Acts as an SMTP server for one connection and returns the lines that the client sent.
    fn receive_mail(listener: &TcpListener) -> String {
        let (mut stream, _) = listener.accept().unwrap();
        let mut lines = BufReader::new(stream.try_clone().unwrap()).lines();
        let mut received = String::new();
        stream.write_all(b"220 test\r\n").unwrap();
        let mut in_mail = false;
        while let Some(Ok(line)) = lines.next() {
            received.push_str(&line);
            received.push('\n');
            let answer: &[u8] = match line.split(' ').next() {
                Some(".") => {
                    in_mail = false;
                    b"250 taken\r\n"
                }
                _ if in_mail => continue,
                Some("DATA") => {
                    in_mail = true;
                    b"354 go on\r\n"
                }
                Some("QUIT") => break,
                Some("EHLO") => b"250-test\r\n250 AUTH PLAIN\r\n",
                Some("AUTH") => b"235 welcome\r\n",
                Some("RCPT") if line.contains("<gone@") => b"550 no such user\r\n",
                _ => b"250 fine\r\n",
            };
            stream.write_all(answer).unwrap();
        }
        received
    }

    #[test]
    fn a_mail_reaches_its_server() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let server = listener.local_addr().unwrap().to_string();
        let taken = std::thread::spawn(move || receive_mail(&listener));
        let alert = failed_monitor(&[
            ("CRM_alert_recipient", "Admins <admin@example.org>"),
            ("smtp_server", &server),
            ("mail_from", "cluster@example.org"),
        ]);
        send(&alert).unwrap();
        let mail = taken.join().unwrap();
        for part in [
            "MAIL FROM:<cluster@example.org>",
            "RCPT TO:<admin@example.org>",
            "Subject: Cluster: monitor of web on ser1 failed: not running",
            "rsc: web",
            "Message-ID: <",
            &format!("EHLO {}\n", LocalHost::read().full_name),
        ] {
            assert!(mail.contains(part), "{part}\n{mail}");
        }
    }

    /// Sends a mail to a test server that accepts `connections` connections. Returns the result and
    /// the lines that the server received.
    fn deliver(connections: usize, options: &[(&str, &str)]) -> (Result<(), String>, String) {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let server = listener.local_addr().unwrap().to_string();
        let taken =
            std::thread::spawn(move || (0..connections).map(|_| receive_mail(&listener)).collect());
        let result = send(&failed_monitor(&[options, &[("smtp_server", &server)]].concat()));
        (result, taken.join().unwrap())
    }

    #[test]
    fn a_list_reaches_all_addresses_that_the_server_accepts() {
        let list = "gone@example.org, root, \"Doe, J.\" <j@example.org>";
        let (result, dialogue) = deliver(3, &[("CRM_alert_recipient", list)]);
        assert!(result.unwrap_err().starts_with("cannot send the mail to gone@example.org"));
        let root = format!("RCPT TO:<root@{}>\nDATA", LocalHost::read().full_name);
        assert!(dialogue.contains(&root), "{dialogue}");
        assert!(dialogue.contains("RCPT TO:<j@example.org>\nDATA"), "{dialogue}");
    }

    #[test]
    fn an_address_literal_hides_no_recipient() {
        let list = "a@x.org, j@[10.0.0.1], b@x.org";
        let alert = failed_monitor(&[("CRM_alert_recipient", list)]);
        let message = message(&alert, &LocalHost::new("ser1".to_owned(), "")).unwrap();
        let to: Vec<String> = message.envelope().to().iter().map(Address::to_string).collect();
        assert_eq!(to.join(", "), list);
        assert_eq!(message.headers().get_raw("To"), Some(list));
    }

    #[test]
    fn a_password_is_sent_without_tls_only_on_request() {
        let login = [("CRM_alert_recipient", "root"), ("smtp_user", "me"), ("smtp_password", "x")];
        let (result, dialogue) = deliver(1, &login);
        assert!(!dialogue.contains("AUTH"), "{dialogue}");
        assert!(result.unwrap_err().contains("smtp_security=none"));
        let (result, dialogue) = deliver(1, &[&login[..], &[("smtp_security", "none")]].concat());
        assert!(result.is_ok() && dialogue.contains("AUTH PLAIN"), "{dialogue}");
    }

    #[test]
    fn the_domain_of_the_host_comes_from_the_hosts_file() {
        let hosts = "# 10.0.0.9 ser1.old\n10.0.0.10 ser10.lab ser10\n10.0.0.1 ser1.lab ser1\n";
        assert_eq!(LocalHost::new("ser1".to_owned(), hosts).full_name, "ser1.lab");
        assert_eq!(LocalHost::new("ser2".to_owned(), hosts).full_name, "ser2");
    }

    #[test]
    fn a_host_name_may_have_an_underscore() {
        let alert = failed_monitor(&[("CRM_alert_recipient", "root, ops@my_site.lan")]);
        let mail = message(&alert, &LocalHost::new("db_1".to_owned(), "")).unwrap();
        let recipients = Vec::from_iter(mail.envelope().to().iter().map(Address::to_string));
        assert_eq!(recipients, ["root@db_1", "ops@my_site.lan"]);
        assert_eq!(mail.headers().get_raw("From"), Some("cluster@db_1"));
    }

    #[test]
    fn servers_have_the_usual_port_of_their_security() {
        let of = |text: &str, security: &str| {
            let alert = failed_monitor(&[("smtp_server", text), ("smtp_security", security)]);
            server(&alert).map(|(host, port)| format!("{host} {port}"))
        };
        assert_eq!(of("mail.example.org", ""), Ok("mail.example.org 25".to_owned()));
        assert_eq!(of("mail.example.org", "starttls"), Ok("mail.example.org 587".to_owned()));
        assert_eq!(of("[fd00::1]:26", "tls"), Ok("fd00::1 26".to_owned()));
        assert_eq!(of("fd00::1", "tls"), Ok("fd00::1 465".to_owned()));
        assert_eq!(of("[fd00::1]", ""), Ok("fd00::1 25".to_owned()));
        assert!(of("mail:smtp", "").is_err());
    }

    #[test]
    fn invalid_mail_settings_are_named_in_the_error() {
        let why = |variables: &[(&str, &str)]| send(&failed_monitor(variables)).unwrap_err();
        assert!(why(&[]).contains("recipient add"));
        assert!(why(&[("CRM_alert_recipient", "a b")]).contains("'a b' is not a mail address"));
        let to = ("CRM_alert_recipient", "a@example.org");
        let from = ("mail_from", "b@example.org");
        assert!(why(&[to, from, ("smtp_security", "ssl")]).contains("starttls"));
    }
}
