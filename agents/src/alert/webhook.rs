//! The `systole:webhook` alert, which sends an HTTP request for each event.
//!
//! The recipient is a URL. The body is JSON, and its `text` field is the summary that chat programs
//! display.

use std::time::Duration;

use serde_json::{Map, Value};
use ureq::Agent;
use ureq::tls::{RootCerts, TlsConfig};

use super::Alert;

/// The HTTP timeout. It is shorter than the alert's own timeout of 30 seconds.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(20);

pub(super) fn post(alert: &Alert) -> Result<(), String> {
    let url = alert.recipient("an address like https://example.org/hook")?;
    let tls = TlsConfig::builder()
        .root_certs(RootCerts::PlatformVerifier)
        .unversioned_rustls_crypto_provider(exec::tls::provider())
        .build();
    let agent: Agent = Agent::config_builder()
        .timeout_global(Some(REQUEST_TIMEOUT))
        .tls_config(tls)
        // Do not follow redirects. ureq would follow them with a GET request, which drops the
        // event.
        .max_redirects(0)
        .http_status_as_error(false)
        .build()
        .into();
    let mut request = agent.post(url).header("Content-Type", "application/json");
    if let Some(value) = alert.option("webhook_authorization") {
        request = request.header("Authorization", value);
    }
    let host = host(url);
    let response = request.send(body(alert).to_string());
    match response.map_err(|error| format!("cannot send the event to {host}: {error}"))?.status() {
        status if status.is_success() => Ok(()),
        status if status.is_redirection() => Err(format!(
            "{host} redirects the request ({status}): make the final URL the recipient"
        )),
        status => Err(format!("{host} refused the event: {status}")),
    }
}

/// Returns the host of a URL for error messages. The rest of the URL may contain a password or
/// token.
fn host(url: &str) -> &str {
    let authority = url.split(['/', '?', '#']).nth(2).unwrap_or_default();
    authority.rsplit('@').next().unwrap_or_default()
}

fn body(alert: &Alert) -> Value {
    let event_fields = alert.variables.iter().filter_map(|(name, value)| {
        let name = name.strip_prefix("CRM_alert_").filter(|name| *name != "recipient")?;
        Some((name.to_owned(), Value::from(value.as_str())))
    });
    let mut body: Map<String, Value> = event_fields.collect();
    body.insert("text".to_owned(), alert.summary().into());
    Value::Object(body)
}

#[cfg(test)]
mod tests {
    use std::io::{Read as _, Write as _};
    use std::net::TcpListener;

    use super::super::tests::failed_monitor;
    use super::*;

    fn answer(listener: &TcpListener, status: &str) -> String {
        let (mut stream, _) = listener.accept().unwrap();
        let mut received = String::new();
        let mut buffer = [0; 4096];
        while !received.ends_with('}') {
            let bytes = stream.read(&mut buffer).unwrap();
            received.push_str(std::str::from_utf8(&buffer[..bytes]).unwrap());
        }
        let answer = format!("HTTP/1.1 {status}\r\nContent-Length: 0\r\nConnection: close\r\n\r\n");
        stream.write_all(answer.as_bytes()).unwrap();
        received
    }

    fn posted(status: &'static str) -> (Result<(), String>, String) {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}/secret-key", listener.local_addr().unwrap());
        let server = std::thread::spawn(move || answer(&listener, status));
        let alert = failed_monitor(&[
            ("CRM_alert_recipient", &url),
            ("webhook_authorization", "Bearer x"),
            ("PATH", "/bin"),
        ]);
        (post(&alert), server.join().unwrap())
    }

    #[test]
    fn an_event_is_posted_as_json() {
        let (done, request) = posted("200 OK");
        assert_eq!(done, Ok(()));
        assert!(request.starts_with("POST /secret-key HTTP/1.1\r\n"), "{request}");
        assert!(request.to_lowercase().contains("authorization: bearer x"), "{request}");
        let (_, body) = request.split_once("\r\n\r\n").unwrap();
        let body: Value = serde_json::from_str(body).unwrap();
        assert_eq!(body["text"], "monitor of web on ser1 failed: not running");
        assert_eq!((&body["rsc"], body.get("PATH")), (&Value::from("web"), None));
    }

    #[test]
    fn a_redirect_is_a_failure() {
        let (done, _) = posted("301 Moved Permanently\r\nLocation: /new");
        assert!(done.unwrap_err().contains("redirects the request (301"));
    }

    #[test]
    fn a_server_without_tls_gives_an_error_for_https() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("https://{}/", listener.local_addr().unwrap());
        std::thread::spawn(move || drop(listener.accept()));
        let error = post(&failed_monitor(&[("CRM_alert_recipient", &url)])).unwrap_err();
        assert!(error.starts_with("cannot send the event to 127.0.0.1"), "{error}");
    }

    #[test]
    fn an_http_error_does_not_reveal_the_key_in_the_url() {
        let (done, _) = posted("403 Forbidden");
        let why = done.unwrap_err();
        assert!(why.contains("403") && !why.contains("secret-key"), "{why}");
        for url in ["https://a.example?key=x", "https://me:x@a.example/hook", "https://a.example"] {
            assert_eq!(host(url), "a.example");
        }
    }
}
