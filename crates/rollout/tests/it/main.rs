//! Tests of the state machines.

#![cfg(test)]

mod apps;
mod common;
mod edits;
mod guard;
mod inventory;
mod plan;
mod planner;
mod readiness;
mod releases;
mod retention;
mod run;
mod scheduler;
mod simulation;
