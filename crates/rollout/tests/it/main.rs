//! Tests of the state machines.

#![cfg(test)]

mod common;
mod inventory;
mod plan;
mod planner;
mod readiness;
mod run;
mod scheduler;
mod simulation;
