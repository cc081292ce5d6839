//! Extracts the components, sources, values and APIs that a component's objects define.

mod hints;
mod unsupported;

use std::sync::Arc;

use ecow::EcoString;
use model::internal::Summaries;
use model::{ComponentKey, Object, Problem};

use crate::objects::artifact_generator::{GeneratedArtifact, outputs};
use crate::objects::clones::CloneRule;
use crate::objects::flux_version::FluxHints;
use crate::objects::instance::Instance;
use crate::objects::source::definition::SourceDefinition;
use crate::objects::spec::component_key;
use crate::objects::values::Provider;
use crate::repository::provisioning::versions::Pin;

/// The definitions in a component's objects that affect the rest of the walk.
#[derive(Default)]
pub(crate) struct Definitions {
    /// Components, in the objects' order.
    pub components: Vec<(ComponentKey, Arc<Object>)>,
    /// Sources.
    pub sources: Vec<SourceDefinition>,
    /// ExternalArtifacts of generators.
    pub outputs: Vec<GeneratedArtifact>,
    /// ConfigMaps and Secrets.
    pub values: Vec<Provider>,
    /// The rules that copy them.
    pub clone_rules: Vec<CloneRule>,
    /// ResourceSetInputProviders.
    pub input_providers: Vec<Arc<Object>>,
    /// The Kubernetes version that an upgrade plan installs.
    pub kubernetes: Option<Pin>,
    /// Registered APIs, as `group/version` and `group/version/Kind`.
    pub apis: Vec<String>,
    /// The third-party APIs that the objects of a Kustomization have.
    pub used_apis: Vec<String>,
    /// The Flux version and feature gates.
    pub flux: FluxHints,
    /// The objects that imply a Flux version.
    pub installers: crate::objects::installers::Installers,
    /// Flux controllers.
    pub controllers: Vec<crate::objects::controllers::Process>,
    /// Unsupported features.
    pub unsupported: Vec<Problem>,
}

/// Returns the definitions in `objects`, in order.
pub(crate) fn extract(objects: &[Arc<Object>], summaries: &Summaries) -> Arc<Definitions> {
    summaries.of(objects).part(|objects| {
        let mut definitions = Definitions::default();
        for object in objects {
            definitions.add(object);
        }
        definitions.used_apis = crate::objects::apis::used_by(objects);
        definitions
    })
}

impl Definitions {
    fn add(&mut self, object: &Arc<Object>) {
        if let Some(key) = component_key(object) {
            self.components.push((key, object.clone()));
        }
        if let Some(definition) = SourceDefinition::read(object) {
            self.flux.or(&hints::from_source(&definition));
            self.sources.push(definition);
        }
        if let Some(source) = crate::objects::spec::inline_source(object) {
            self.sources
                .extend(SourceDefinition::read(&Arc::new(source)));
        }

        self.controllers
            .extend(crate::objects::controllers::defined_by(object));
        if crate::resource_set::inputs::is_provider(object) {
            self.input_providers.push(object.clone());
        }
        if self.kubernetes.is_none() {
            self.kubernetes = Pin::from_upgrade_plan(object);
        }

        self.apis
            .extend(crate::objects::apis::registered_by(object));
        if let Some(provider) = Provider::of(object) {
            self.values.push(provider);
        }
        self.clone_rules.extend(CloneRule::all_in(object));

        for output in outputs(object).into_iter().flatten() {
            if let Some((what, span)) = &output.unsupported {
                self.unsupported.push(Problem::RenderGap {
                    what: what.clone(),
                    span: *span,
                });
            }
            self.outputs.push(output);
        }

        if let Some(instance) = instance(object) {
            self.add_instance(instance);
        }
        self.flux.or(&hints::from_object(object));
        self.installers.add(object);
        self.unsupported.extend(unsupported::check(object));
    }

    /// Adds the source and Kustomization that a FluxInstance creates.
    fn add_instance(&mut self, instance: Instance) {
        self.flux.or(&FluxHints {
            version: instance.version,
            strict: None,
        });
        let Some(sync) = instance.sync else {
            return;
        };

        if let Some(span) = sync.unapplied_patches {
            self.unsupported.push(Problem::RenderGap {
                what: "FluxInstance patches that may change its source or Kustomization".into(),
                span,
            });
        }

        let kustomization = Arc::new(sync.kustomization);
        if let Some(key) = component_key(&kustomization) {
            self.components.push((key, kustomization));
        }

        self.sources
            .extend(SourceDefinition::read(&Arc::new(sync.source)));
    }
}

fn instance(object: &Object) -> Option<Instance> {
    let default_namespace = match object.identity.namespace.as_str() {
        "" => "flux-system".into(),
        namespace => EcoString::from(namespace),
    };
    Instance::from_object(object, &default_namespace).or_else(|| {
        component_key(object)?;
        let values = object.node.path(&["spec", "values"])?;
        let target = object.node.str_at(&["spec", "targetNamespace"]);
        Instance::from_values(values, &target.map_or(default_namespace, EcoString::from))
    })
}
