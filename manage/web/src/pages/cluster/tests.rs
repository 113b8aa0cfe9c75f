//! Renders the pages of nodes, fencing and the cluster from a CIB file.

use action::Action;
use admin::status::StatusRequest;
use admin::{Host, Source};
use status::live::{LiveInfo, LiveNode};

use crate::context::{Context, Upload};
use crate::form::{Form, Input};
use crate::protocol::{Login, Request, User};
use crate::reply::Reply;
use crate::router;
use crate::values::Values;

const SECRET: &str = "hunter2hunter2";

/// A cluster in which `n3` has no fence device, and `pinned` can run only on `n1`.
const CIB: &str = include_str!("tests.xml");

pub(super) fn with_context<T>(target: &str, work: impl FnOnce(&mut Context) -> T) -> T {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("cib.xml");
    std::fs::write(&file, CIB).unwrap();
    let request = Request {
        method: "GET".to_owned(),
        target: target.to_owned(),
        host: "n1".to_owned(),
        content_type: None,
        if_match: None,
        user: User { name: "hacluster".to_owned(), may_write: true },
        login: Some(Login { form_token: "token".to_owned(), seal_key: [7; 32], draft: None }),
        task: None,
    };
    let host =
        Host { paths: model::Paths::under(Some(directory.path().into())), ..Host::new("test") };
    work(&mut Context::new(request, Vec::new(), Source::File(file), host))
}

fn get(target: &str) -> String {
    match with_context(target, router::respond) {
        Reply::Page(page) => {
            assert!(page.section.is_some(), "{target}: {:?}", page.content);
            page.content.into_string()
        }
        Reply::Raw { body, .. } => String::from_utf8(body).unwrap(),
        other => unreachable!("{target}: {other:?}"),
    }
}

/// Renders a page with its buttons, in a partition that lacks `n2` and has no quorum.
/// `runs_cluster` is the report of the pcsd on `n2`.
fn get_without_n2(target: &str, is_unclean: bool, runs_cluster: Option<bool>) -> String {
    let reply = with_context(target, |context| {
        let mut status = context.session.status(&StatusRequest::default()).unwrap();
        let all = &mut status.state.snapshot.status.nodes;
        let missing = all.iter_mut().find(|node| node.name == "n2").unwrap();
        (missing.online, missing.unclean) = (false, is_unclean);
        let node = |id: u32| LiveNode {
            id,
            name: format!("n{id}"),
            member: id != 2,
            runs_cluster: runs_cluster.filter(|_| id == 2),
            ..LiveNode::default()
        };
        let nodes = (1..=3).map(node).collect();
        status.state.live =
            Some(LiveInfo { local_node: "n1".into(), nodes, ..LiveInfo::default() });
        context.set_status(status);
        router::respond(context)
    });
    let Reply::Page(page) = reply else { unreachable!("{target}") };
    assert!(page.section.is_some(), "{target}: {:?}", page.content);
    page.actions.into_string() + &page.content.into_string()
}

/// Returns the card of the node with this ID.
fn card(page: &str, id: u32) -> &str {
    let (_, rest) = page.split_once(&format!("id=\"node-{id}\"")).unwrap();
    rest.split_once("</article>").unwrap().0
}

/// Returns the table row that contains `text`.
fn row<'a>(page: &'a str, text: &str) -> &'a str {
    page.split("<tr").skip(1).find(|row| row.contains(text)).unwrap_or(page)
}

fn submit(form: Form, target: &str, body: &str, file: Option<Vec<u8>>) -> Vec<Action> {
    with_context(target, |context| {
        let upload =
            |bytes| Upload { field: "file".to_owned(), file_name: "a.xml".to_owned(), bytes };
        context.uploads.extend(file.map(upload));
        let input = Input { values: Values::parse(body.as_bytes()), initial: Values::default() };
        (form.submit)(context, &input).unwrap().actions
    })
}

#[test]
fn no_page_form_or_download_contains_a_secret() {
    let forms = super::FORMS
        .iter()
        .map(|form| format!("/forms/{}?alert=chat&recipient=chat-room&role=reader", form.name));
    let pages =
        super::ROUTES.iter().filter(|route| route.method == "GET").map(|route| route.path).chain([
            "/fencing",
            "/nodes/n1",
            "/nodes/n1/loss",
            "/forms/node-attributes?node=n1",
            "/forms/node-utilization?node=n1",
            "/forms/fence-level",
            "/forms/sbd",
        ]);
    for target in pages.map(str::to_owned).chain(forms) {
        let page = get(&target);
        assert!(!page.contains(SECRET), "{target}: {page}");
        assert!(target.ends_with(".json") || !page.contains("<script>"), "{target}: {page}");
    }
    assert!(get("/cluster/alerts").contains("chat.example.org"));
}

#[test]
fn the_fencing_page_names_the_node_without_a_device() {
    let page = get("/fencing");
    assert!(page.contains("1 node cannot be fenced"), "{page}");
    assert!(row(&page, "/nodes/n1").contains("/resources/power"), "{page}");
    assert!(row(&page, "/nodes/n3").contains("cannot be fenced"), "{page}");
}

#[test]
fn the_loss_of_a_node_lists_what_moves_and_what_stays_down() {
    let page = get("/nodes/n1/loss");
    assert!(page.contains("1 resource would stay down"), "{page}");
    assert!(row(&page, "/resources/pinned").contains("stays down"), "{page}");
    assert!(row(&page, "/resources/web").contains(">moves<"), "{page}");
    let page = get("/nodes/n3/loss");
    assert!(row(&page, "/resources/db").contains("stays down"), "{page}");
}

#[test]
fn a_missing_node_that_runs_the_cluster_is_unknown_and_links_to_its_page() {
    for is_unclean in [false, true] {
        let [overview, own] =
            ["/", "/nodes/n2"].map(|target| get_without_n2(target, is_unclean, Some(true)));
        for html in [card(&overview, 2), own.as_str()] {
            assert!(html.contains(">Open the page on n2</a>"), "{html}");
            assert!(html.contains("href=\"https://n2/\""), "{html}");
            assert!(html.contains("its resources are unknown here"), "{html}");
            assert!(!html.contains("No resource runs here"), "{html}");
            assert!(!html.contains("node.confirm_off"), "{html}");
        }
        assert!(card(&overview, 2).contains(">unknown<"), "{overview}");
        assert!(card(&overview, 3).contains(">online<"), "{overview}");
        // The fence device is stopped here, but may run on `n2`.
        assert!(overview.contains("1 unknown"), "{overview}");
    }
}

#[test]
fn a_lost_node_without_a_sign_of_life_can_be_confirmed_off() {
    for runs_cluster in [None, Some(false)] {
        let [overview, own] =
            ["/", "/nodes/n2"].map(|target| get_without_n2(target, true, runs_cluster));
        // On the overview, the next step belongs to the incident.
        assert!(own.contains("node.confirm_off"), "{own}");
        assert!(!card(&overview, 2).contains("<button"), "{overview}");
        for html in [card(&overview, 2), own.as_str()] {
            assert!(html.contains("No resource runs here"), "{html}");
            assert!(!html.contains("Open the page on"), "{html}");
        }
        assert!(card(&overview, 2).contains(">lost<"), "{overview}");
        assert!(overview.contains("1 stopped"), "{overview}");
    }
}

#[test]
fn the_filter_selects_constraints() {
    assert!(get("/cluster/constraints?q=PINNED+n3").contains("1 of 2"));
}

#[test]
fn an_uploaded_export_is_decoded() {
    let text = "<cib description=\"é\"/>";
    let bytes = format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    let actions = submit(super::configuration::APPLY_FORM, "/forms/apply", "", Some(bytes));
    assert_eq!(actions, [action::ClusterApply { configuration: text.to_owned() }.into()]);
}

#[test]
fn only_the_edited_roles_of_a_user_are_changed() {
    let edit = |shown: &str, sent: &str| {
        let [initial, values] = [shown, sent].map(|body| Values::parse(body.as_bytes()));
        with_context("/forms/assign-roles?name=anna", |context| {
            let input = Input { values, initial };
            let actions = (super::access::ASSIGN_FORM.submit)(context, &input).unwrap().actions;
            Vec::from_iter(actions.iter().map(Action::title)).join("; ")
        })
    };
    assert_eq!(edit("roles=reader", "roles=reader&roles=writer"), "Give writer to anna");
    assert_eq!(edit("roles=reader", "roles=writer"), "Give writer to anna; Take reader from anna");
    // Somebody else has replaced the role `gone` with `reader` meanwhile.
    assert_eq!(edit("roles=gone", "roles=gone&roles=writer"), "Give writer to anna");
}

#[test]
fn a_refused_form_does_not_send_a_typed_secret_back() {
    for (form, target, body) in [
        (
            super::configuration::APPLY_FORM,
            "/forms/apply",
            "configuration=<cib><nvpair+name=%22password%22+value=%22",
        ),
        (super::alerts::ALERT_FORM, "/forms/alert", "alert=a&options=password%3D"),
        (super::properties::PROPERTIES_FORM, "/forms/properties", "new_name=token&new_value="),
    ] {
        let reply = with_context(target, |context| {
            let Ok(Reply::Page(page)) = form.show(context) else { unreachable!("{target}") };
            let content = page.content.into_string();
            let state = content.split("name=\"_state\" value=\"").nth(1).unwrap();
            context.form = Values::parse(format!("{body}{SECRET}").as_bytes());
            context.form.push("_state", state.split('"').next().unwrap());
            form.plan(context).unwrap()
        });
        let Reply::Page(page) = reply else { unreachable!("{target}") };
        let page = page.content.into_string();
        assert!(page.contains("as you typed it") && !page.contains(SECRET), "{target}: {page}");
    }
}
