//! Tests of the state machines.

#![cfg(test)]

mod plan;
mod planner;
mod scheduler;
