//! Integration tests.
#![cfg(test)]

mod cases;
mod properties;
mod server;
mod updates;
mod violations;

use yaml::{FileId, Limits, Node};

fn parse(text: &str) -> Node {
    let documents = yaml::parse(text, FileId::NONE, &Limits::default());
    yaml::canonical(&documents.unwrap_or_else(|error| panic!("{text}: {error}"))[0]).unwrap()
}

fn messages(object: &Node, minor: u16) -> Vec<String> {
    let violations = apiserver::check(object, kubeapi::Release(minor));
    violations
        .into_iter()
        .map(|violation| violation.message)
        .collect()
}
