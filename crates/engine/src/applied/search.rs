//! Finds the last commit that a stopped component has applied.
//!
//! A render is costly, and reading a file is not. So the search first follows the faulty line
//! through the history, and renders the commits around the one that has written it.

use std::collections::BTreeSet;

use ecow::EcoString;
use model::Component;
use transition::internal::may_hold_data;
use yaml::{SourceMap, Span};

use super::components::Name;
use super::history::History;
use super::stops::{Cause, Stop};

/// The number of commits before the base through which a line is followed.
const MAX_DISTANCE: usize = 256;

/// The number of commits that are searched for a fault whose line is unknown, or older than that.
const MAX_BLIND_DISTANCE: usize = 64;

/// The number of renders after which a search gives up. Each component has its own limit, so that its
/// result does not depend on the others in its shard.
const MAX_RENDERS: usize = 24;

/// The number of commits that are all rendered, because a fault can go and come back among them.
pub(super) const NEAR: usize = 8;

/// The size in bytes of the largest file whose lines are followed.
const MAX_FILE: u64 = 1 << 20;

/// The result of a search.
pub(super) struct Found {
    /// The distance of the last commit without a stop.
    pub distance: usize,
    /// The stop that the next commit has brought.
    pub first_stop: Stop,
    /// Whether it is certain that every later commit has a stop.
    pub is_certain: bool,
}

pub(super) struct Search<'s, 'a> {
    history: &'s mut History<'a>,
    name: &'s Name,
    ancestors: &'s [Name],
    renders: usize,
}

impl<'s, 'a> Search<'s, 'a> {
    pub fn new(history: &'s mut History<'a>, name: &'s Name, ancestors: &'s [Name]) -> Self {
        Search {
            history,
            name,
            ancestors,
            renders: 0,
        }
    }

    /// Searches backwards from a commit that has a stop. One stop can follow directly on another.
    pub fn run(mut self, mut distance: usize, mut stop: Stop) -> Option<Found> {
        let mut is_certain = true;

        while self.renders < MAX_RENDERS && distance < MAX_DISTANCE {
            is_certain &= stop.is_certain;
            let mut oldest = self.oldest_with(&stop, distance)?;

            let turns = self.possible_turns(&stop, distance, oldest);
            is_certain &= turns.len() <= NEAR;
            let mut with = distance;
            for turn in turns.into_iter().take(NEAR) {
                if !self.has(&stop, turn) {
                    oldest = self.bisect(&stop, with, turn);
                    break;
                }
                with = turn;
            }
            distance = oldest + 1;

            // The cluster can be older than the first commit of the clone.
            self.history.commit(distance)?;
            match self.stop_at(distance) {
                Some(earlier) => stop = earlier,
                None => {
                    return Some(Found {
                        distance,
                        first_stop: stop,
                        is_certain,
                    });
                }
            }
        }

        None
    }

    fn stop_at(&mut self, distance: usize) -> Option<Stop> {
        self.renders += 1;
        self.history.stop(distance, self.name, self.ancestors)
    }

    fn has(&mut self, stop: &Stop, distance: usize) -> bool {
        self.stop_at(distance)
            .is_some_and(|other| other.has_same_cause(stop))
    }

    /// Returns the distance of the oldest commit of the run that has the same stop as `start`.
    fn oldest_with(&mut self, stop: &Stop, start: usize) -> Option<usize> {
        if let Some(written) = self.written_in(stop, start) {
            // The line can have been right until something else changed, such as a CRD.
            if written == start || self.has(stop, written) {
                return Some(written);
            }
            return Some(self.bisect(stop, start, written));
        }

        // A fault that is as old as the limit costs two renders, and a recent one only a few.
        if !self.has(stop, start + 1) {
            return Some(start);
        }
        let mut limit = start + MAX_BLIND_DISTANCE;
        while self.history.ancestry.hash(limit).is_none() {
            limit -= 1;
        }
        if limit > start + NEAR && self.has(stop, limit) {
            return None;
        }

        let near = limit.min(start + NEAR);
        match (start + 2..=near).find(|distance| !self.has(stop, *distance)) {
            Some(without) => Some(without - 1),
            None => Some(self.bisect(stop, near, limit)),
        }
    }

    /// Returns the commits between two with a stop that may have ended it for a while, although its
    /// line has stayed: those that decide what is built, and those that write a manifest with data.
    fn possible_turns(&mut self, stop: &Stop, newest: usize, oldest: usize) -> Vec<usize> {
        let Some(commit) = self.history.commit(newest) else {
            return Vec::new();
        };
        let (components, origin) = (&commit.components, self.name.with_key(&stop.origin));
        let snapshot = &components.snapshot;

        let objects = components.objects(self.name).iter();
        let with_data = objects.filter(|it| may_hold_data(snapshot.catalog(), it));
        let mut spans = Vec::from_iter(with_data.map(|it| it.node.span));
        spans.extend(components.get(&origin).map(Component::span));
        let locations = spans
            .into_iter()
            .filter_map(|span| snapshot.source_map().location(span));
        let mut paths = BTreeSet::from_iter(locations.map(|at| at.file));

        if let Some(files) = components.files(&origin)
            && !stop.is_suspension()
        {
            paths.extend(
                files
                    .read()
                    .filter(|path| crate::review::is_kustomization(path)),
            );
            paths.extend(
                files
                    .probed()
                    .filter(|path| commit.tree.probe(path).is_none()),
            );
        }

        let ancestry = &mut self.history.ancestry;
        (newest + 1..oldest)
            .filter(|distance| paths.iter().any(|path| ancestry.changes(*distance, path)))
            .collect()
    }

    fn bisect(&mut self, stop: &Stop, mut with: usize, mut without: usize) -> usize {
        while without - with > 1 {
            let middle = with.midpoint(without);
            if self.has(stop, middle) {
                with = middle;
            } else {
                without = middle;
            }
        }
        with
    }

    /// Returns the distance of the newest commit from `start` on that has written a line of a stop.
    fn written_in(&mut self, stop: &Stop, start: usize) -> Option<usize> {
        let commit = self.history.commit(start)?;
        let source_map = commit.components.snapshot.source_map();
        let lines = Vec::from_iter(
            [stop.span]
                .into_iter()
                .chain(stop.dependency)
                .filter_map(|span| Line::at(span, source_map)),
        );

        // A rejected update has no faulty line, but its first commit is known.
        let mut updates = self.history.updates.iter();
        let last_accepted = updates
            .find(|it| {
                it.owner.entrypoint == self.name.entrypoint
                    && stop.cause == Cause::RejectedUpdate(it.object.clone())
            })
            .map(|it| it.last_accepted);

        (start..MAX_DISTANCE).find(|distance| {
            last_accepted == Some(distance + 1)
                || lines
                    .iter()
                    .any(|line| line.is_edited_in(self.history, *distance))
        })
    }
}

/// A line of a file, without its indentation.
struct Line {
    path: EcoString,
    text: String,
}

impl Line {
    fn at(span: Span, source_map: &SourceMap) -> Option<Self> {
        let location = source_map.location(span)?;
        let file = source_map.get(location.span.file)?;
        Some(Line {
            text: file.line(location.line)?.trim().to_owned(),
            path: location.file,
        })
    }

    /// Whether a commit adds or removes such a line, as `git log -S` finds it.
    fn is_edited_in(&self, history: &mut History<'_>, distance: usize) -> bool {
        history.ancestry.changes(distance, &self.path)
            && self.count(history, distance) != self.count(history, distance + 1)
    }

    fn count(&self, history: &mut History<'_>, distance: usize) -> usize {
        let bytes = history
            .ancestry
            .read(distance, &self.path, MAX_FILE)
            .unwrap_or_default();
        let text = config::decode_text(&bytes).unwrap_or_default();
        text.lines().filter(|line| line.trim() == self.text).count()
    }
}
