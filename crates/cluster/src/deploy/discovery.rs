//! Maps kinds to API resources, while CRDs are created and deleted.

use std::collections::{BTreeMap, HashMap};

use k8s_openapi::apimachinery::pkg::apis::meta::v1::APIResource;
use kube::Client;
use sealed::ObjectRef;
use serde_json::Value;
use tokio::sync::Mutex;

use crate::ClusterError;
use crate::request::{Collection, optional, send};

/// A cache of the served kinds.
pub(super) struct Discovery {
    pub client: Client,
    by_version: Mutex<HashMap<String, Vec<APIResource>>>,
}

impl Discovery {
    pub fn new(client: Client) -> Self {
        Discovery {
            client,
            by_version: Mutex::default(),
        }
    }

    /// Returns the resource of a kind. A miss is never cached.
    pub async fn resource(
        &self,
        version: &str,
        kind: &str,
    ) -> Result<Option<APIResource>, ClusterError> {
        let find =
            |all: &Vec<APIResource>| all.iter().find(|resource| resource.kind == kind).cloned();
        if let Some(resource) = self.by_version.lock().await.get(version).and_then(find) {
            return Ok(Some(resource));
        }
        // The lock is released, so that an unavailable API delays no other.
        let resources = self.fetch(version).await?;
        let resource = find(&resources);
        self.by_version
            .lock()
            .await
            .insert(version.into(), resources);
        Ok(resource)
    }

    /// Returns the collection of an object, or `None` if its version and kind are not served.
    pub async fn collection(&self, object: &ObjectRef) -> Result<Option<Collection>, ClusterError> {
        self.collection_at(&object.api_version, object).await
    }

    /// Returns the collection of an object in any version that is served.
    pub async fn any_collection(
        &self,
        object: &ObjectRef,
    ) -> Result<Option<Collection>, ClusterError> {
        if let Some(collection) = self.collection(object).await? {
            return Ok(Some(collection));
        }
        for version in self.versions().await? {
            if group(&version) == object.group()
                && let Some(collection) = self.collection_at(&version, object).await?
            {
                return Ok(Some(collection));
            }
        }
        Ok(None)
    }

    pub async fn get(&self, object: &ObjectRef) -> Result<Option<Value>, ClusterError> {
        match self.collection(object).await? {
            Some(collection) => collection.get(&object.name).await,
            None => Ok(None),
        }
    }

    /// Returns the kinds and collections that are emptied when a namespace is deleted.
    pub async fn contents(
        &self,
        namespace: &str,
    ) -> Result<Vec<(String, Collection)>, ClusterError> {
        let mut found = BTreeMap::new();
        for version in self.versions().await? {
            for resource in self.fetch(&version).await? {
                if resource.namespaced && resource.verbs.iter().any(|verb| verb == "delete") {
                    let collection =
                        Collection::new(&self.client, &version, &resource.name, namespace);
                    let key = (group(&version).to_owned(), resource.name);
                    found.entry(key).or_insert((resource.kind, collection));
                }
            }
        }
        Ok(found.into_values().collect())
    }

    /// Empties the cache.
    pub async fn invalidate(&self) {
        self.by_version.lock().await.clear();
    }

    async fn collection_at(
        &self,
        version: &str,
        object: &ObjectRef,
    ) -> Result<Option<Collection>, ClusterError> {
        let resource = self.resource(version, &object.kind).await?;
        Ok(resource.map(|resource| {
            let namespace = if resource.namespaced {
                object.namespace.as_str()
            } else {
                ""
            };
            Collection::new(&self.client, version, &resource.name, namespace)
        }))
    }

    async fn versions(&self) -> Result<Vec<String>, ClusterError> {
        let groups = send(|| self.client.list_api_groups()).await?.groups;
        let versions = groups.into_iter().flat_map(|group| group.versions);
        Ok(versions
            .map(|version| version.group_version)
            .chain(["v1".into()])
            .collect())
    }

    async fn fetch(&self, version: &str) -> Result<Vec<APIResource>, ClusterError> {
        let request = || async {
            match group(version) {
                "" => self.client.list_core_api_resources(version).await,
                _ => self.client.list_api_group_resources(version).await,
            }
        };
        let mut resources = optional(Box::pin(send(request)).await)?
            .unwrap_or_default()
            .resources;
        resources.retain(|resource| !resource.name.contains('/'));
        Ok(resources)
    }
}

fn group(api_version: &str) -> &str {
    api_version.split_once('/').map_or("", |(group, _)| group)
}
