//! Compares a change with what the cluster runs, which need not be its base.
//!
//! Each component has its own revision: the last one that Flux could apply. The base is compared as
//! it is first. Only if that shows a stop which concerns the change, the search goes further back.
//!
//! | module | job |
//! |---|---|
//! | `stops`, `references` | what Flux cannot apply of one revision |
//! | `history`, `search`, `updates` | the commit in which a stop began |
//! | `inventory`, `unbuilt` | the objects that a stopped component has in the cluster |
//! | `backlog` | runs those steps for the components that the change concerns |
//! | `pins` | renders the old side with these objects |
//! | `views` | the comparisons, and which of their findings count |
//! | `arrival`, `remarks` | what of the change arrives, and how that is worded |

mod arrival;
mod backlog;
mod components;
mod history;
mod inventory;
mod pins;
mod references;
mod remarks;
mod search;
mod stops;
mod unbuilt;
mod updates;
mod views;

use transition::internal::Sides;

pub use arrival::Arrival;
pub(crate) use backlog::is_manifest;
pub use views::{Analysed, Views};

use self::backlog::Backlog;
use crate::{AnalysisOptions, Comparison, Error, Project, RenderOptions};

/// Renders and analyses a change for a review. With `touches_all`, suspended components are
/// analysed even if the change does not touch them.
///
/// # Errors
///
/// Fails like [`Project::compare`]. An unreadable commit before the base only ends the search.
pub fn compare_applied(
    head: &Project,
    base: &Project,
    render_options: &RenderOptions<'_>,
    options: &AnalysisOptions,
    touches_all: bool,
) -> Result<(Views, Arrival), Error> {
    let revisions = head.render_both(base, render_options)?;
    let mut comparison = Comparison::complete(revisions.clone())?;
    if let Some(reuse) = &render_options.reuse {
        comparison.unreached = reuse.unreached(&comparison);
    }
    let committed = Views::new(comparison, options, touches_all);

    let control = options.control();
    let backlog = Backlog::find(&revisions, &committed, &control)?;
    let with_old_specs = views::with_old_specs(&backlog, &revisions, options)?;

    let Some(old_side) = pins::old_side(&backlog, &revisions.base)? else {
        let mut views = committed;
        views.others.extend(with_old_specs);
        let arrival = Arrival::new(&backlog, &views, &views, control.today);
        return Ok((views, arrival));
    };

    // Placing a finding adds the quoted line to the source map of the head.
    let mut head = revisions.head.clone();
    if committed
        .ordinary
        .analysis
        .findings()
        .any(|it| !it.is_existing())
    {
        head.render_again()?;
    }

    let mut comparison = Comparison::complete(Sides {
        base: old_side,
        head,
    })?;
    views::revise_unrendered_deletions(&mut comparison, &backlog, &revisions.base);

    let resumes = backlog.behind.keys().any(|name| backlog.resumes(name));
    let mut views = Views::new(comparison, options, touches_all || resumes);
    views.keep_applied_faults_old(&backlog);
    views.keep_waiting_faults_old(&backlog, &committed);
    views.explain_released_losses(&backlog);
    views.others.extend(with_old_specs);
    views.others.push(committed.in_doubt(&backlog));

    let arrival = Arrival::new(&backlog, &views, &committed, control.today);
    Ok((views, arrival))
}
