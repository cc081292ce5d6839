//! Reads the settings of a controller, which are `self` in the conditions of the catalog.

use catalog::internal::Controller;
use ecow::EcoString;
use model::Container;
use yaml::{FileId, Node};

use crate::types::items_at;
use crate::words::ARGUMENT_KEYS;

/// Looks up the `data` of a ConfigMap in the controller's namespace.
pub(crate) type ConfigMaps<'a, 'b> = &'b dyn Fn(&str) -> Option<&'a Node>;

/// Returns the settings of a container.
pub(crate) fn of_container(
    controller: &Controller,
    container: Container<'_>,
    namespace: &str,
    config_maps: ConfigMaps<'_, '_>,
) -> Node {
    let flags = flags(controller, &Vec::from_iter(arguments(container)));
    let config = match &controller.config_map_flag {
        Some(flag) => named_config(container, flag, &flags, namespace, config_maps),
        None => controller
            .config_map
            .as_deref()
            .and_then(config_maps)
            .cloned(),
    };

    controller.with_options(Node::map([
        ("args", Node::seq(arguments(container).cloned())),
        ("config", config.unwrap_or_else(Node::null)),
        ("env", environment(container, namespace)),
        ("file", file(controller, container, &flags, config_maps)),
        ("flags", flags),
        ("namespace", Node::string(namespace)),
    ]))
}

/// Returns the data of the ConfigMap that a flag names. It is unknown unless Git has that
/// ConfigMap in the controller's namespace.
fn named_config(
    container: Container<'_>,
    flag: &str,
    flags: &Node,
    namespace: &str,
    config_maps: ConfigMaps<'_, '_>,
) -> Option<Node> {
    if flags.is_map() && flags.get(flag).is_none() {
        return None;
    }

    let is_own = |text: &str| {
        let name = text.strip_prefix("$(").and_then(|it| it.strip_suffix(')'));
        text == namespace
            || items_at(container.node, &["env"]).iter().any(|it| {
                it.str_at(&["name"]) == name
                    && it.str_at(&["valueFrom", "fieldRef", "fieldPath"])
                        == Some("metadata.namespace")
            })
    };

    // `flags` has no value with a variable, such as the usual `$(POD_NAMESPACE)/name`.
    let values = arguments(container).filter_map(|it| {
        it.as_str()?
            .trim_start_matches('-')
            .strip_prefix(flag)?
            .strip_prefix('=')
    });
    let reference = values
        .last()
        .or(flags.str_at(&[flag]))
        .and_then(|it| it.split_once('/'));
    let data = reference
        .filter(|(namespace, _)| is_own(namespace))
        .and_then(|(_, name)| config_maps(name));
    Some(data.cloned().unwrap_or_else(unknown))
}

/// Returns the settings of a release that is not rendered.
pub(crate) fn of_values(controller: &Controller, values: Node, namespace: &str) -> Node {
    let mut arguments = Vec::new();
    extra_arguments(&values, &mut arguments);
    let flags = flags(controller, &arguments);
    let has_file = controller
        .file_flag
        .iter()
        .any(|it| flags.get(it).is_some());
    controller.with_options(Node::map([
        ("file", if has_file { unknown() } else { Node::null() }),
        ("flags", flags),
        ("namespace", Node::string(namespace)),
        ("values", values),
    ]))
}

/// Iterates over the command and the arguments of a container.
pub(crate) fn arguments(container: Container<'_>) -> impl Iterator<Item = &Node> {
    let lists = ["command", "args"].map(|field| container.node.get(field));
    lists.into_iter().flatten().flat_map(items_or_self)
}

/// Returns the items of a list, or the variable that stands for it.
fn items_or_self(list: &Node) -> &[Node] {
    if list.is_scalar() && !list.is_null() {
        std::slice::from_ref(list)
    } else {
        list.items()
    }
}

/// Collects the items of lists such as `extraArgs` and `additionalArguments`.
fn extra_arguments<'a>(values: &'a Node, found: &mut Vec<&'a Node>) {
    for entry in values.entries() {
        let key = entry.key.text().map(EcoString::to_ascii_lowercase);
        if key.is_some_and(|it| ARGUMENT_KEYS.matches(&it)) {
            found.extend(items_or_self(&entry.value));
        }
    }
}

fn unknown() -> Node {
    Node::string(yaml::unknown::marker("setting"))
}

fn is_unknown(text: &str) -> bool {
    yaml::unknown::contains(text) || text.contains('$') || text.starts_with("ENC[")
}

fn string(text: &str) -> Node {
    if is_unknown(text) {
        unknown()
    } else {
        Node::string(text)
    }
}

/// Maps the name of each flag, in lower case, to its value. That is `true` if it has none.
fn flags(controller: &Controller, arguments: &[&Node]) -> Node {
    let mut flags = Node::map::<&str>([]);
    let mut rest = arguments.iter().filter_map(|it| it.text()).peekable();
    while let Some(argument) = rest.next() {
        let (name, value) = match argument.split_once('=') {
            Some((name, value)) => (name, Some(value)),
            None => (argument.as_str(), None),
        };

        // A variable or a script may contain any flag.
        if is_unknown(name) || name.contains(char::is_whitespace) || name == "-c" {
            return unknown();
        }

        if name.starts_with('-') {
            let is_value = |next: &&EcoString| !next.starts_with('-') && !is_unknown(next);
            let value = value.or_else(|| rest.next_if(is_value).map(EcoString::as_str));
            let name = name.trim_start_matches('-').to_ascii_lowercase();
            let value = value.unwrap_or("true");
            let value = match flags.str_at(&[&name]) {
                Some(earlier) if controller.list_flags.contains(&name) => {
                    string(&format!("{earlier},{value}"))
                }
                _ => string(value),
            };
            flags.insert(&name, value);
        }
    }

    flags
}

fn environment(container: Container<'_>, namespace: &str) -> Node {
    if !items_at(container.node, &["envFrom"]).is_empty() {
        return unknown();
    }
    let mut variables = Node::map::<&str>([]);
    for variable in items_at(container.node, &["env"]) {
        let value = match variable.str_at(&["valueFrom", "fieldRef", "fieldPath"]) {
            Some("metadata.namespace") => string(namespace),
            _ => variable.str_at(&["value"]).map_or_else(unknown, string),
        };
        variables.insert(variable.str_at(&["name"]).unwrap_or_default(), value);
    }
    variables
}

/// Returns the contents of the configuration file: null without one, and unknown unless it is YAML
/// or JSON in a ConfigMap.
fn file(
    controller: &Controller,
    container: Container<'_>,
    flags: &Node,
    config_maps: ConfigMaps<'_, '_>,
) -> Node {
    let read = |path: &str| mounted(container, path, config_maps);
    let named = controller
        .file_flag
        .as_deref()
        .and_then(|it| flags.str_at(&[it]));
    let text = match named {
        // A file that is not mounted is in the image.
        Some(path) => Some(read(path).unwrap_or_else(unknown)),
        None => controller.files.iter().find_map(|path| read(path)),
    };
    let Some(text) = text else {
        return Node::null();
    };
    let parsed = yaml::manifest_to_json(text.as_str().unwrap_or_default(), FileId::NONE, false);
    parsed.ok().filter(Node::is_map).unwrap_or_else(unknown)
}

/// Returns the text of a file, or `None` if no volume has it.
fn mounted(container: Container<'_>, path: &str, config_maps: ConfigMaps<'_, '_>) -> Option<Node> {
    let mounts = items_at(container.node, &["volumeMounts"]).iter();
    let containing = mounts.filter_map(|mount| {
        let rest = path.strip_prefix(mount.str_at(&["mountPath"])?.trim_end_matches('/'))?;
        (rest.is_empty() || rest.starts_with('/')).then_some((mount, rest))
    });
    let (mount, rest) = containing.min_by_key(|(_, rest)| rest.len())?;
    let mut volumes = items_at(container.pod, &["volumes"]).iter();
    let volume = volumes.find(|it| it.str_at(&["name"]) == mount.str_at(&["name"]))?;
    let Some(data) = volume.str_at(&["configMap", "name"]).and_then(config_maps) else {
        return Some(unknown());
    };

    let name = rest.strip_prefix('/').or(mount.str_at(&["subPath"]))?;
    let mut items = items_at(volume, &["configMap", "items"]).iter();
    let item = items.find(|it| it.str_at(&["path"]) == Some(name));
    data.get(item.and_then(|it| it.str_at(&["key"])).unwrap_or(name))
        .cloned()
}
