//! Enables subcharts by tags and conditions, and applies aliases.

use std::cell::LazyCell;

use gotmpl::Value;
use gotmpl::value::Map;

use crate::chart::Chart;
use crate::data::Data;
use crate::semver::{Constraint, Version};
use crate::values::coalesce;

/// Removes the subcharts that `values` disable. Returns Helm's warnings.
///
/// # Errors
///
/// Fails if the values have a scalar in place of a subchart's map.
pub fn enable(chart: &mut Chart, values: &Data) -> Result<Vec<String>, String> {
    let mut warnings = Vec::new();
    below(chart, values, "", &mut warnings)?;
    Ok(warnings)
}

fn below(
    chart: &mut Chart,
    values: &Data,
    path: &str,
    warnings: &mut Vec<String>,
) -> Result<(), String> {
    // Helm recurses into subcharts even if the list is empty.
    let Some(Data::List(required)) = chart.metadata.get("Dependencies") else {
        return Ok(());
    };
    let mut required = required.clone();
    chart.dependencies = named(chart, &mut required);

    // The final coalescing reports the warnings.
    let merged = coalesce(chart, values, &mut Vec::new())?;
    let mut off = Vec::new();
    for dependency in &mut required {
        if is_enabled(dependency, &merged, path, warnings) {
            dependency.set("Enabled", Data::Bool(true));
        } else {
            off.push(dependency.text_at("Name"));
        }
    }

    chart.dependencies.retain(|one| !off.contains(&one.name()));
    required.retain(|dependency| !off.contains(&dependency.text_at("Name")));

    // Few subcharts have dependencies, and only those need a copy of the values.
    let merged = LazyCell::new(|| Data::of(&merged.into()));
    for one in &mut chart.dependencies {
        if !matches!(one.metadata.get("Dependencies"), Some(Data::List(_))) {
            continue;
        }
        let path = format!("{path}{}.", one.name());
        below(one, &merged, &path, warnings)?;
    }

    let required = if required.is_empty() {
        Data::Null
    } else {
        Data::List(required)
    };
    chart.metadata.set("Dependencies", required);
    Ok(())
}

/// Returns the unlisted subcharts, and the listed ones under their aliases.
fn named(chart: &Chart, required: &mut [Data]) -> Vec<Chart> {
    let fits = |dependency: &Data, one: &Chart| {
        dependency.text_at("Name") == one.name()
            && in_range(
                &dependency.text_at("Version"),
                &one.metadata.text_at("Version"),
            )
    };

    let unlisted = |one: &&Chart| !required.iter().any(|dependency| fits(dependency, one));
    let mut charts: Vec<Chart> = chart
        .dependencies
        .iter()
        .filter(unlisted)
        .cloned()
        .collect();

    for dependency in required {
        let alias = dependency.text_at("Alias");
        let found = chart.dependencies.iter().find(|one| fits(dependency, one));
        charts.extend(found.cloned().map(|mut one| {
            if !alias.is_empty() {
                one.metadata.set("Name", Data::text(&alias));
            }
            one
        }));
        if !alias.is_empty() {
            dependency.set("Name", Data::text(&alias));
        }
    }

    charts
}

fn in_range(range: &str, version: &str) -> bool {
    match (Version::parse(version), Constraint::parse(range)) {
        (Ok(version), Ok(range)) => range.check(&version),
        _ => false,
    }
}

/// Evaluates tags, then conditions. The first condition with a boolean value overrides the
/// tags.
fn is_enabled(dependency: &Data, values: &Map, path: &str, warnings: &mut Vec<String>) -> bool {
    let name = dependency.text_at("Name");
    let mut warn = |kind: &str, key: &str| {
        warnings.push(format!(
            "{kind} {key} of dependency {name} is not a boolean"
        ));
    };

    let mut enabled = true;
    if let Some(Value::Map(tags)) = values.get(b"tags") {
        let mut truths = Vec::new();
        for tag in dependency.items_at("Tags") {
            let Data::String(tag) = tag else {
                continue;
            };
            match tags.get(tag) {
                Some(Value::Bool(boolean)) => truths.push(boolean),
                Some(_) => warn("tag", &String::from_utf8_lossy(tag)),
                None => {}
            }
        }
        enabled = truths.is_empty() || truths.contains(&true);
    }

    let condition = dependency.text_at("Condition");
    for key in condition.trim().split(',').filter(|key| !key.is_empty()) {
        match at_path(values, &format!("{path}{key}")) {
            Some(Value::Bool(boolean)) => return boolean,
            Some(_) => warn("condition", key),
            None => {}
        }
    }

    enabled
}

/// Returns the value at a path, unless it is a map.
fn at_path(values: &Map, path: &str) -> Option<Value> {
    let (tables, key) = match path.rsplit_once('.') {
        Some((tables, key)) => (Some(tables), key),
        None => (None, path),
    };
    let map = match tables {
        Some(tables) => table(values, tables)?,
        None => values.clone(),
    };
    map.get(key.as_bytes())
        .filter(|value| !matches!(value, Value::Map(_)))
}

/// Returns the map at a dotted path.
pub(super) fn table(values: &Map, path: &str) -> Option<Map> {
    let mut map = values.clone();
    for key in path.split('.') {
        match map.get(key.as_bytes()) {
            Some(Value::Map(inner)) => map = inner,
            _ => return None,
        }
    }
    Some(map)
}
