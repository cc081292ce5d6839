//! `fluxlint comment`: maintains one comment per pull or merge request.

mod body;
mod merge_request;

use std::path::Path;

use engine::Error;
use report::internal::review::reaches_no_cluster;

use crate::cli::CommentArgs;
use crate::{Outcome, output};
use merge_request::MergeRequest;

/// Creates or updates the comment.
pub fn run(args: &CommentArgs, quiet: bool) -> Result<Outcome, Error> {
    let reports: Vec<String> = args
        .files
        .iter()
        .map(|path| read(path))
        .collect::<Result<_, _>>()?;
    let result = match MergeRequest::from_environment()? {
        Some(request) => publish(&request, &args.id, &reports)?,
        None => "no comment: this job does not run for a pull or merge request",
    };
    if !quiet {
        output::eprint(result);
    }
    Ok(Outcome::Clean)
}

fn publish(request: &MergeRequest, id: &str, reports: &[String]) -> Result<&'static str, Error> {
    let marker = body::marker(id);
    let body = body::compose(&marker, reports);
    match request.find_comment(&marker)? {
        Some(id) => request
            .update_comment(id, &body)
            .map(|()| "updated the comment"),
        None if reports.iter().all(|it| reaches_no_cluster(it)) => {
            Ok("no comment: the change reaches no cluster")
        }
        None => request
            .create_comment(&marker, &body)
            .map(|()| "created the comment"),
    }
}

fn read(path: &Path) -> Result<String, Error> {
    let error = || Error::new(format!("cannot read {}", path.display()));
    let bytes = std::fs::read(path).map_err(|cause| error().because(cause))?;
    let text = config::decode_text(&bytes).map_err(|cause| error().because(cause))?;
    Ok(text.into())
}
