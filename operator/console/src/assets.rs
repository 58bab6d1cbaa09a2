//! The files of the folder `web`, which are built into the program.

use hyper::header::{CONTENT_TYPE, HeaderValue};
use process::http::{Response, StatusCode};

macro_rules! files {
    ($($path:literal),* $(,)?) => { &[$(($path, include_str!(concat!("../web/", $path)))),*] };
}

const FILES: &[(&str, &str)] = files![
    "app.js",
    "icon.svg",
    "index.html",
    "lib/chart.js",
    "lib/clipboard.js",
    "lib/diff.js",
    "lib/dom.js",
    "lib/format.js",
    "lib/forms.js",
    "lib/json.js",
    "lib/tables.js",
    "lib/token.js",
    "lib/view.js",
    "lib/widgets.js",
    "pages/access.js",
    "pages/backups.js",
    "pages/broker.js",
    "pages/brokers.js",
    "pages/changes.js",
    "pages/clients.js",
    "pages/configs.js",
    "pages/connect.js",
    "pages/connect/actions.js",
    "pages/connect/state.js",
    "pages/connector.js",
    "pages/group.js",
    "pages/groups.js",
    "pages/links.js",
    "pages/login.js",
    "pages/overview.js",
    "pages/overview/problems.js",
    "pages/overview/snippets.js",
    "pages/produce-parts.js",
    "pages/produce.js",
    "pages/record.js",
    "pages/records.js",
    "pages/records/details.js",
    "pages/records/export.js",
    "pages/records/parts.js",
    "pages/records/remarks.js",
    "pages/records/rows.js",
    "pages/records/search.js",
    "pages/reset.js",
    "pages/schemas.js",
    "pages/sign-in.js",
    "pages/topic-actions.js",
    "pages/topic.js",
    "pages/topics.js",
    "pages/zones.js",
    "records.css",
    "schemas.css",
    "style.css",
];

pub fn get(path: &str) -> Option<Response> {
    let is_page = path == "/" || path == sign_in::REDIRECT_PATH;
    let path = if is_page { "index.html" } else { path.strip_prefix('/')? };
    let (_, text) = FILES.iter().find(|(name, _)| *name == path)?;
    let kind = match path.rsplit_once('.')?.1 {
        "html" => "text/html; charset=utf-8",
        "css" => "text/css; charset=utf-8",
        "svg" => "image/svg+xml",
        _ => "text/javascript; charset=utf-8",
    };
    let mut response = process::http::text(StatusCode::OK, *text);
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static(kind));
    Some(response)
}
