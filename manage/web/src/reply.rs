//! The result of a handler.

use maud::Html;

/// The result of a handler.
#[derive(Debug)]
pub(crate) enum Reply {
    Page(Page),
    /// A redirection to a path on this host.
    Redirect(String),
    /// A finished response, such as JSON or a download.
    Raw {
        status: u16,
        headers: Vec<(String, String)>,
        body: Vec<u8>,
    },
    /// The request has run as a task, so pcsd has already responded.
    Task,
}

impl Reply {
    /// Creates a response with one content type and no further headers.
    pub(crate) fn raw(status: u16, content_type: &str, body: impl Into<Vec<u8>>) -> Self {
        let headers = vec![("content-type".to_owned(), content_type.to_owned())];
        Self::Raw { status, headers, body: body.into() }
    }
}

/// The content of a page. The layout adds the navigation around it.
#[derive(Debug)]
pub(crate) struct Page {
    pub(crate) title: String,
    pub(crate) section: Option<Section>,
    pub(crate) content: Html,
    /// The text beside the heading, such as a state or an agent.
    pub(crate) subtitle: Html,
    /// The buttons beside the heading.
    pub(crate) actions: Html,
    pub(crate) mode: Mode,
    pub(crate) status: u16,
}

/// The way in which the script treats a page.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Mode {
    /// The page is reloaded when the cluster changes.
    Live,
    /// The page is not reloaded, as for a form or a past state.
    Static,
    /// The page is shown as a dialog above the page that requested it.
    Dialog,
    /// The page is a dialog that is reloaded until its task has ended.
    RunningTask,
}

/// An entry of the main navigation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Section {
    Overview,
    Resources,
    Balancers,
    Fencing,
    History,
    Cluster,
}

impl Section {
    pub(crate) const ALL: [Self; 6] = [
        Self::Overview,
        Self::Resources,
        Self::Balancers,
        Self::Fencing,
        Self::History,
        Self::Cluster,
    ];

    /// Returns the label and the address.
    pub(crate) fn link(self) -> (&'static str, &'static str) {
        match self {
            Self::Overview => ("Overview", "/"),
            Self::Resources => ("Resources", "/resources"),
            Self::Balancers => ("Balancers", "/balancers"),
            Self::Fencing => ("Fencing", "/fencing"),
            Self::History => ("History", "/history"),
            Self::Cluster => ("Cluster", "/cluster"),
        }
    }
}

impl Page {
    /// Creates a live page.
    pub(crate) fn new(
        section: impl Into<Option<Section>>,
        title: impl Into<String>,
        content: Html,
    ) -> Self {
        Self {
            title: title.into(),
            section: section.into(),
            content,
            subtitle: Html::default(),
            actions: Html::default(),
            mode: Mode::Live,
            status: 200,
        }
    }

    pub(crate) fn subtitle(self, subtitle: Html) -> Self {
        Self { subtitle, ..self }
    }

    pub(crate) fn actions(self, actions: Html) -> Self {
        Self { actions, ..self }
    }

    pub(crate) fn mode(self, mode: Mode) -> Self {
        Self { mode, ..self }
    }
}

impl From<Page> for Reply {
    fn from(page: Page) -> Self {
        Self::Page(page)
    }
}
