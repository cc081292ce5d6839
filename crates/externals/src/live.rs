//! Fills an inventory from an API server. Apart from discovery, every request is a `list`.

use std::collections::BTreeSet;
use std::time::Duration;

use cluster::internal::{ListQuery, Reader};
use cluster::{ClusterError, ConnectOptions};
use config::internal::record::qualified_kind;
use engine::Error;
use serde_json::Value;

use crate::collect::Source;
use crate::inventory::{Api, CRD, HELM_RELEASE, Inventory, RESOURCE_SET, ROOT_KINDS, split_kind};
use crate::item::{Id, Item, TRANSIENT_SECRETS, array, text};
use crate::sanitize;
use crate::scope::Scope;

/// A live cluster.
pub struct Live {
    reader: Reader,
    inventory: Inventory,
    /// The lists and objects that were requested. A list has no name. Nothing is read twice, so a
    /// busy cluster cannot keep the record from becoming stable.
    requested: BTreeSet<Id>,
    /// The kinds that support `list`.
    listable: BTreeSet<String>,
}

impl Source for Live {
    fn read(&mut self, scope: &Scope<'_>) -> Result<&Inventory, Error> {
        self.load(scope).map_err(failure)?;
        Ok(&self.inventory)
    }
}

impl Live {
    /// Loads the credentials, without sending a request.
    ///
    /// # Errors
    ///
    /// Fails if the kubeconfig is missing or invalid.
    pub fn open(
        options: &ConnectOptions,
        timeout: Duration,
        with_values: bool,
    ) -> Result<Self, Error> {
        Ok(Live {
            reader: Reader::open(options, timeout).map_err(failure)?,
            inventory: Inventory {
                with_values,
                ..Inventory::default()
            },
            requested: BTreeSet::new(),
            listable: BTreeSet::new(),
        })
    }

    /// Returns the server and the context.
    pub fn description(&self) -> &str {
        self.reader.description()
    }

    fn load(&mut self, scope: &Scope<'_>) -> Result<(), ClusterError> {
        if !self.inventory.all_apis {
            self.discover()?;
        }

        let always = ROOT_KINDS
            .into_iter()
            .chain([HELM_RELEASE, RESOURCE_SET, CRD, "Node"]);
        for kind in always.chain(scope.kinds.iter().map(String::as_str)) {
            // One list is faster than one for each namespace, but no Secret is read without need.
            if kind != "Secret" {
                self.list(kind, "")?;
            }
            if self.inventory.is_namespaced(kind) {
                for namespace in &scope.namespaces {
                    self.list(kind, namespace)?;
                }
            }
        }

        for kind in &scope.schemas {
            let Some(api) = self.inventory.apis.get(kind) else {
                continue;
            };
            let name = format!("{}.{}", api.plural, split_kind(kind).1);
            if let Some(crd) = self.fetch(&Id::new(CRD, "", &name))? {
                self.inventory
                    .crds
                    .insert(kind.clone(), sanitize::crd(&crd));
            }
        }

        if self.inventory.with_values {
            for id in &scope.inputs {
                if let Some(object) = self.fetch(id)? {
                    self.inventory
                        .insert(&id.kind, Item::new(&id.kind, &object, true));
                }
            }
        }
        Ok(())
    }

    fn discover(&mut self) -> Result<(), ClusterError> {
        let groups = self.reader.discover("/apis")?;
        let groups =
            groups.ok_or_else(|| ClusterError::Rejected("it does not list its APIs".into()))?;
        let version = self.reader.discover("/version")?.unwrap_or_default();
        self.inventory.kubernetes = version["gitVersion"].as_str().map(Into::into);

        self.discover_kinds("/api", "v1")?;
        for version in array(&groups["groups"])
            .iter()
            .flat_map(|group| array(&group["versions"]))
        {
            self.discover_kinds("/apis", text(&version["groupVersion"]))?;
        }

        self.inventory.all_apis = true;
        Ok(())
    }

    fn discover_kinds(&mut self, root: &str, api_version: &str) -> Result<(), ClusterError> {
        let Some(list) = self.reader.discover(&format!("{root}/{api_version}"))? else {
            self.inventory.silent_apis.insert(api_version.into());
            return Ok(());
        };

        let (group, _) = kubeapi::split_api_version(api_version);
        for resource in array(&list["resources"])
            .iter()
            .filter(|it| !text(&it["name"]).contains('/'))
        {
            let kind = qualified_kind(group, text(&resource["kind"]));
            if array(&resource["verbs"]).iter().any(|verb| verb == "list") {
                self.listable.insert(kind.clone());
            }

            let api = self.inventory.apis.entry(kind).or_insert_with(|| Api {
                versions: Vec::new(),
                plural: text(&resource["name"]).into(),
                is_namespaced: resource["namespaced"] == true,
            });
            api.versions.push(api_version.into());
        }
        Ok(())
    }

    /// Lists a kind in one namespace or in all, if that is permitted.
    fn list(&mut self, kind: &str, namespace: &str) -> Result<(), ClusterError> {
        if self.inventory.is_complete(kind, namespace) {
            return Ok(());
        }
        let Some(api) = self.first_request(&Id::new(kind, namespace, "")) else {
            return Ok(());
        };

        let is_root = ROOT_KINDS.contains(&kind);
        let lasting = TRANSIENT_SECRETS
            .map(|name| format!("type!={name}"))
            .join(",");
        let query = ListQuery {
            api_version: &api.versions[0],
            plural: &api.plural,
            namespace,
            fields: if kind == "Secret" { &lasting } else { "" },
            is_whole: is_root || matches!(kind, "Secret" | "ConfigMap"),
        };

        // The values of all ConfigMaps could fill the memory, so `fetch` reads the few that matter.
        let inventory = &mut self.inventory;
        let with_values = inventory.with_values && is_root;
        match self.reader.list(&query, &mut |object| {
            inventory.insert(kind, Item::new(kind, object, with_values))
        }) {
            Ok(()) => inventory.mark_complete(kind, namespace),
            Err(ClusterError::Forbidden(_)) => {}
            Err(error) => return Err(error),
        }
        Ok(())
    }

    /// Returns the whole of an object that was listed, unless it was returned before.
    fn fetch(&mut self, id: &Id) -> Result<Option<Value>, ClusterError> {
        if self
            .inventory
            .get(&id.kind, &id.namespace, &id.name)
            .is_none()
        {
            return Ok(None);
        }
        let Some(api) = self.first_request(id) else {
            return Ok(None);
        };

        let query = ListQuery {
            api_version: &api.versions[0],
            plural: &api.plural,
            namespace: &id.namespace,
            fields: &format!("metadata.name={}", id.name),
            is_whole: true,
        };
        let mut found = None;
        self.reader
            .list(&query, &mut |object| found = Some(object.clone()))?;
        Ok(found)
    }

    /// Returns the API for a request that is possible and new.
    fn first_request(&mut self, id: &Id) -> Option<Api> {
        if !self.listable.contains(&id.kind) || !self.requested.insert(id.clone()) {
            return None;
        }
        self.inventory.apis.get(&id.kind).cloned()
    }
}

fn failure(cause: ClusterError) -> Error {
    Error::new("cannot read the cluster")
        .because(cause)
        .help("check --kubeconfig, --context and --timeout, or read an export with --from")
}
