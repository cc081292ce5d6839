//! Fills an inventory from the output of `kubectl get`.
//!
//! A tree of a whole export would take many times its size, so objects are parsed one by one. An
//! export contains Secrets, so no error quotes it.

mod json;
mod lines;

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

use config::internal::record::qualified_kind;
use engine::Error;
use serde_json::Value;

use crate::collect::Source;
use crate::inventory::{Api, CRD, Inventory};
use crate::item::{Item, TRANSIENT_SECRETS, array, kind_of, text};
use crate::sanitize;
use crate::scope::Scope;

const MAX_FILE_BYTES: u64 = 128 << 20;

/// etcd stores 1.5 MiB at most, but indentation makes a CRD several times as large.
const MAX_OBJECT_BYTES: usize = 16 << 20;
const OVERSIZED_OBJECT: &str = "an object is larger than 16 MiB";

/// The objects in one or more exports of a cluster.
pub struct Export {
    inventory: Inventory,
    /// The namespaces in which the current list has objects of each kind.
    current: BTreeMap<String, BTreeSet<String>>,
    documents: usize,
}

/// The reason why an export is refused.
struct Malformed {
    line: usize,
    cause: String,
}

impl Source for Export {
    fn read(&mut self, _: &Scope<'_>) -> Result<&Inventory, Error> {
        Ok(&self.inventory)
    }
}

impl Export {
    /// Creates an export without objects.
    pub fn new(with_values: bool) -> Self {
        Export {
            inventory: Inventory {
                with_values,
                ..Inventory::default()
            },
            current: BTreeMap::new(),
            documents: 0,
        }
    }

    /// Adds the objects in a file; `-` is standard input.
    ///
    /// # Errors
    ///
    /// Fails if it is unreadable, too large or malformed.
    pub fn add_file(&mut self, path: &Path) -> Result<(), Error> {
        let is_stdin = path == Path::new("-");
        let name = if is_stdin {
            "standard input".into()
        } else {
            path.display().to_string()
        };

        let bytes = if is_stdin {
            read_limited(io::stdin(), MAX_FILE_BYTES)
        } else {
            File::open(path).and_then(|file| read_limited(&file, file.metadata()?.len()))
        };
        match bytes.map_err(|error| unreadable(&name).because(error))? {
            Some(bytes) => self.add(&name, &bytes),
            None => Err(unreadable(&name)
                .because(format!("it is larger than {} MiB", MAX_FILE_BYTES >> 20))
                .help("export each kind to its own file and repeat --from, or read the cluster directly")),
        }
    }

    /// Adds the objects in the content of a file.
    ///
    /// # Errors
    ///
    /// Fails if it is malformed.
    pub fn add(&mut self, name: &str, bytes: &[u8]) -> Result<(), Error> {
        let text = config::decode_text(bytes).map_err(|error| unreadable(name).because(error))?;

        self.documents = 0;
        let is_json = text
            .trim_start()
            .strip_prefix('{')
            .is_some_and(|rest| rest.trim_start().starts_with('"'));
        let result = if is_json {
            json::read(&text, self)
        } else {
            lines::read(&text, self)
        };

        let cause = match result {
            Err(Malformed { line, cause }) => format!("line {line}: {cause}"),
            Ok(()) if self.documents == 0 => "it is empty".into(),
            Ok(()) => return Ok(()),
        };
        Err(unreadable(name)
            .because(cause)
            .help("pass the unchanged output of `kubectl get KINDS -A -o yaml`, or `-o json`"))
    }

    fn add_object(&mut self, object: &Value) -> Result<(), &'static str> {
        let required = [
            &object["apiVersion"],
            &object["kind"],
            &object["metadata"]["name"],
        ];
        if required.iter().any(|value| text(value).is_empty()) {
            return Err("expected an object with `apiVersion`, `kind` and `metadata.name`");
        }

        // Without its namespace, an object would make its kind look cluster-scoped.
        let kind = kind_of(object);
        let item = Item::new(&kind, object, self.inventory.with_values);
        let (group, _) = kubeapi::split_api_version(text(&object["apiVersion"]));
        if item.namespace.is_empty()
            && kubeapi::scope(group, text(&object["kind"])) == Some(kubeapi::Scope::Namespaced)
        {
            return Err("the object has no `metadata.namespace`");
        }
        self.current
            .entry(kind.clone())
            .or_default()
            .insert(item.namespace.clone());

        if kind == CRD {
            self.add_crd(object);
        }
        if kind != "Secret" || !TRANSIENT_SECRETS.contains(&text(&object["type"])) {
            self.inventory.insert(&kind, item);
        }
        Ok(())
    }

    fn add_crd(&mut self, crd: &Value) {
        let spec = &crd["spec"];
        let group = text(&spec["group"]);
        let served = array(&spec["versions"])
            .iter()
            .filter(|version| version["served"] == true);
        let api = Api {
            versions: served
                .map(|version| format!("{group}/{}", text(&version["name"])))
                .collect(),
            plural: text(&spec["names"]["plural"]).into(),
            is_namespaced: spec["scope"] == "Namespaced",
        };

        let kind = qualified_kind(group, text(&spec["names"]["kind"]));
        self.inventory.apis.insert(kind.clone(), api);
        self.inventory.crds.insert(kind, sanitize::crd(crd));
    }

    /// Ends a document. It has an empty `items` if those were already added.
    fn finish(&mut self, document: &Value) -> Result<(), &'static str> {
        self.documents += 1;
        if let Some(version) = document["serverVersion"]["gitVersion"].as_str() {
            self.inventory.kubernetes = Some(version.into());
            return Ok(());
        }

        // An object that was requested by name does not show what else exists.
        let Some(items) = document.get("items") else {
            self.add_object(document)?;
            self.current.clear();
            return Ok(());
        };

        // kubectl prints `kind` after the items, and the first half of a YAML list is valid YAML.
        if !text(&document["kind"]).ends_with("List") {
            return Err("the list has no `kind: List`, so it was probably cut off");
        }
        if !text(&document["metadata"]["continue"]).is_empty() {
            return Err("the list is one page of a longer one");
        }
        if !items.is_array() && !items.is_null() {
            return Err("`items` is not a list");
        }
        for item in array(items) {
            self.add_object(item)?;
        }

        // kubectl lists either one namespace or all of them, for all kinds of a command.
        let kinds = std::mem::take(&mut self.current);
        let seen: BTreeSet<_> = kinds
            .values()
            .flatten()
            .filter(|name| !name.is_empty())
            .collect();
        for (kind, namespaces) in &kinds {
            for namespace in namespaces {
                self.inventory
                    .mark_complete(kind, if seen.len() > 1 { "" } else { namespace });
            }
        }
        Ok(())
    }
}

/// Reads an input of about `expected` bytes. Returns `None` if it is too large.
fn read_limited(input: impl Read, expected: u64) -> io::Result<Option<Vec<u8>>> {
    if expected > MAX_FILE_BYTES {
        return Ok(None);
    }

    // Growing the buffer would copy it, while capacity that stays unused costs no memory.
    let mut bytes = Vec::with_capacity(expected as usize + 1);
    input.take(MAX_FILE_BYTES + 1).read_to_end(&mut bytes)?;
    Ok((bytes.len() as u64 <= MAX_FILE_BYTES).then_some(bytes))
}

fn unreadable(name: &str) -> Error {
    Error::new(format!("cannot read the export in {name}"))
}
