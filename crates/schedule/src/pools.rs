//! Bounds the queueing delay caused by limited worker pools.

use crate::matching::width;
use crate::{Event, Graph, Time};

/// A task that occupies one worker between two events.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Task {
    /// The index of the pool.
    pub pool: usize,
    /// The event at which the task requests a worker.
    pub start: Event,
    /// The event at which the task releases the worker. Cannot precede `start`.
    pub end: Event,
}

/// The contention analysis of one worker pool.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Pool {
    /// The pool size at which no task queues: the maximum number of mutually unordered tasks.
    pub enough: usize,
    /// Indices of the tasks that can hold a worker while waiting for another task of this or a
    /// later pool, and of tasks that start but never end.
    pub holders: Vec<usize>,
    /// The maximum number of concurrent `holders`.
    pub held: usize,
    /// The maximum delay that queueing in this pool adds to any event, or `None` if unbounded.
    pub wait: Option<u64>,
}

impl<K, R> Graph<K, R> {
    /// Bounds the queueing delay of each pool, assuming that free workers are assigned to
    /// waiting tasks in any order. `workers` lists the pool sizes. A pool whose tasks wait for
    /// another pool's tasks must come after that pool.
    ///
    /// Every event fires by its worst-case time ([`crate::End::Worst`]) plus the waits of all
    /// pools. This is the list scheduling bound: while a task queues, all workers of its pool
    /// are busy. At most `held` of them are blocked, and the rest make progress (unless an
    /// earlier pool is the saturated one). That lasts at most the total duration of their tasks
    /// divided by the number of those workers. No task queues behind the one that starts last.
    pub fn pools(&self, workers: &[usize], tasks: &[Task]) -> Vec<Pool> {
        let spans: Vec<_> = tasks
            .iter()
            .map(|task| self.between(task.start, task.end))
            .collect();
        let firing = self.fire();
        let starts = |at: &usize| tasks.get(*at).is_some_and(|task| firing.fired(task.start));
        let ends = |at: usize| tasks.get(at).is_some_and(|task| firing.fired(task.end));
        let mut task_by_start: Vec<Option<usize>> = vec![None; self.len()];
        for (at, task) in tasks.iter().enumerate() {
            if let Some(slot) = task_by_start.get_mut(task.start.index()) {
                *slot = Some(at);
            }
        }
        let waits_for_worker = |at: usize, pool: usize| {
            let events = spans.get(at).map_or(&[][..], |span| &span.events);
            events.iter().any(|event| {
                let other = task_by_start.get(event.index()).copied().flatten();
                let other = other.filter(|other| *other != at);
                other
                    .and_then(|other| tasks.get(other))
                    .is_some_and(|other| other.pool >= pool)
            })
        };
        workers
            .iter()
            .enumerate()
            .map(|(pool, workers)| {
                let own: Vec<usize> = (0..tasks.len())
                    .filter(|at| tasks.get(*at).is_some_and(|task| task.pool == pool))
                    .filter(starts)
                    .collect();
                let (holders, others): (Vec<usize>, Vec<usize>) = own
                    .iter()
                    .partition(|at| !ends(**at) || waits_for_worker(**at, pool));
                let enough = self.max_concurrency(tasks, &own);
                let held = self.max_concurrency(tasks, &holders);
                let duration = |at: &usize| match spans.get(*at).map(|span| span.lag) {
                    Some(Time::At(time)) => Some(time),
                    _ => None,
                };
                let wait = match workers.checked_sub(held) {
                    _ if enough <= *workers => Some(0),
                    None | Some(0) => None,
                    Some(free) => {
                        let each: Option<Vec<u64>> = others.iter().map(duration).collect();
                        each.map(|each| {
                            let shortest = match holders.is_empty() {
                                true => each.iter().min().copied().unwrap_or(0),
                                false => 0,
                            };
                            let sum = each.iter().fold(0_u64, |sum, one| sum.saturating_add(*one));
                            (sum - shortest).div_ceil(free as u64)
                        })
                    }
                };
                Pool {
                    enough,
                    holders,
                    held,
                    wait,
                }
            })
            .collect()
    }

    /// Returns the maximum number of the selected tasks that can run concurrently, meaning that
    /// none must end before another starts.
    fn max_concurrency(&self, tasks: &[Task], selected: &[usize]) -> usize {
        let chosen: Vec<&Task> = selected.iter().filter_map(|at| tasks.get(*at)).collect();
        let mut tasks_by_end: Vec<Vec<usize>> = vec![Vec::new(); self.len()];
        for (at, task) in chosen.iter().enumerate() {
            if let Some(slot) = tasks_by_end.get_mut(task.end.index()) {
                slot.push(at);
            }
        }
        let before: Vec<Vec<usize>> = chosen
            .iter()
            .map(|task| {
                let necessary = self.necessary(task.start);
                let happened = necessary.iter().enumerate().filter(|(_, is)| **is);
                happened
                    .flat_map(|(event, _)| tasks_by_end.get(event).into_iter().flatten())
                    .copied()
                    .collect()
            })
            .collect();
        width(&before)
    }
}
