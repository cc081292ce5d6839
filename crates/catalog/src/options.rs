//! The named settings of a controller, whichever of its flags, variables, files or values has them.

use config::internal::Many;
use serde::Deserialize;
use yaml::Node;

use crate::controllers::Controller;
use crate::features::setting;

/// A value of a controller's `options`.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct NamedOption {
    /// Dotted paths in the settings, in the order of precedence.
    from: Many<String>,
    #[serde(default)]
    default: String,
}

impl NamedOption {
    /// Returns its value as a string. The items of a list are joined by commas, as in a flag.
    fn read(&self, settings: &Node) -> Node {
        for path in self.from.iter() {
            let Some(value) = setting(settings, path.split('.')) else {
                continue;
            };

            let parts = value.items().iter().chain([value]).filter_map(Node::text);
            let text = Vec::from_iter(parts.map(|part| part.as_str())).join(",");
            if value.unknown || text.contains("${") {
                return Node::string(yaml::unknown::marker("setting"));
            }
            if !text.is_empty() {
                return Node::string(text);
            }
        }

        Node::string(self.default.as_str())
    }
}

impl Controller {
    /// Adds `options` to the settings of an installation.
    pub fn with_options(&self, mut settings: Node) -> Node {
        let options = self.options.iter();
        let options =
            Node::map(options.map(|(name, option)| (name.as_str(), option.read(&settings))));
        settings.insert("options", options);
        settings
    }
}
