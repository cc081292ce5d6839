//! Generates commits that break, suspend, edit and repair components. It predicts nothing.

use serde_json::Value;
use testkit::Random;

const INFRA: usize = 0;
const APP: usize = 1;
const CHILD: usize = 2;
const RELEASE: usize = 3;

/// The values of `spec.upgrade.remediation`.
const REMEDIATIONS: [&str; 5] = [
    "{retries: 0}",
    "{retries: 0}",
    "{retries: 1}",
    "{retries: 0, remediateLastFailure: true}",
    "{retries: 1, strategy: uninstall}",
];

/// A Kustomization or a HelmRelease.
#[derive(Clone, Default)]
pub(super) struct Component {
    pub name: String,
    /// The Kustomization that applies it, unless the root does.
    pub parent: Option<String>,
    /// The remediation of a HelmRelease, or `None` for a Kustomization.
    pub remediation: Option<&'static str>,
    pub depends_on: Option<String>,
    pub is_suspended: bool,
    pub is_removed: bool,
    pub keeps_objects: bool,
    /// The commit that last edited its objects. A ConfigMap has it, which shows what has arrived.
    pub version: usize,
    pub objects: Vec<Object>,
    pub fault: Option<Fault>,
}

/// A claim or a ConfigMap.
#[derive(Clone)]
pub(super) struct Object {
    pub name: String,
    pub is_claim: bool,
    pub is_protected: bool,
}

/// The reason why the objects of a component cannot be applied.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Fault {
    /// The API server rejects a new object.
    InvalidObject,
    /// It rejects the update of a field.
    ImmutableField,
    /// kustomize or Helm cannot render them.
    FailedBuild,
}

/// Two Kustomizations, a child of the second, and a release.
pub(super) struct History {
    pub name: String,
    components: Vec<Component>,
    /// The components in each earlier commit.
    earlier: Vec<Vec<Component>>,
    /// The component that most edits go to, so that they build on each other.
    focus: usize,
    random: Random,
}

impl History {
    pub fn new(index: u64, seed: u64) -> Self {
        let mut random = Random::new(seed);
        let name = format!("h{index}");
        let names = ["infra", "app", "child", "release"].map(|role| format!("{name}-{role}"));

        let mut components = Vec::new();
        for name in &names {
            let objects = (0..3).map(|number| Object {
                name: format!("{name}-{number}"),
                is_claim: number < 2,
                is_protected: random.once_in(6),
            });
            components.push(Component {
                name: name.clone(),
                objects: objects.collect(),
                ..Component::default()
            });
        }

        components[APP].depends_on = (!random.once_in(3)).then(|| names[INFRA].clone());
        components[CHILD].parent = Some(names[APP].clone());
        components[RELEASE].parent = random.once_in(2).then(|| names[APP].clone());
        components[RELEASE].remediation = Some(random.pick(&REMEDIATIONS));

        History {
            name,
            components,
            earlier: Vec::new(),
            focus: random.pick(&[INFRA, APP, APP, CHILD, RELEASE, RELEASE]),
            random,
        }
    }

    pub fn components(&self) -> &[Component] {
        &self.components
    }

    /// Returns the version of each component in Git.
    pub fn versions(&self) -> Value {
        let present = self.components.iter().filter(|it| !it.is_removed);
        present
            .map(|it| (&it.name, it.version.to_string()))
            .collect()
    }

    /// Makes the next commit, and returns its subject. The last one releases whatever waits.
    pub fn advance(&mut self, is_last: bool) -> String {
        let previous = self.earlier.last().cloned();
        self.earlier.push(self.components.clone());

        let stopped = Vec::from_iter((INFRA..=RELEASE).filter(|index| {
            let component = &self.components[*index];
            !component.is_removed && (component.is_suspended || component.fault.is_some())
        }));
        if is_last && !stopped.is_empty() {
            return Vec::from_iter(stopped.iter().map(|index| self.repair(*index))).join(", ");
        }

        if let Some(previous) = previous
            && self.random.once_in(9)
        {
            self.components = previous;
            return "revert".into();
        }

        match (self.random.below(10), stopped.is_empty()) {
            (0..7, true) | (0, false) => self.stop(),
            (1..3, false) => {
                let index = self.random.pick(&stopped);
                self.repair(index)
            }
            _ => {
                let mut edited = vec![self.choose(), self.choose()];
                edited.dedup();
                Vec::from_iter(edited.into_iter().map(|index| self.edit(index))).join(", ")
            }
        }
    }

    fn choose(&mut self) -> usize {
        let index = if self.random.once_in(3) {
            self.random.below(self.components.len())
        } else {
            self.focus
        };
        if self.components[index].is_removed {
            APP
        } else {
            index
        }
    }

    /// Breaks or suspends a component, or the one before it.
    fn stop(&mut self) -> String {
        let index = match self.choose() {
            APP if self.random.once_in(2) => INFRA,
            CHILD if self.random.once_in(2) => APP,
            index => index,
        };
        let component = &mut self.components[index];

        // An edit in the same commit would race with the suspension.
        if !component.is_suspended && self.random.once_in(4) {
            component.is_suspended = true;
            return format!("suspend {}", component.name);
        }

        let fault = self.random.pick(&[
            Fault::InvalidObject,
            Fault::ImmutableField,
            Fault::FailedBuild,
        ]);
        component.fault = Some(fault);
        component.version = self.earlier.len();
        let subject = format!("break {} ({fault:?})", component.name);
        if self.random.once_in(3) {
            return format!("{subject}, {}", self.edit_objects(index));
        }
        subject
    }

    fn repair(&mut self, index: usize) -> String {
        let component = &mut self.components[index];
        component.is_suspended = false;
        if component.fault.take().is_none() {
            return format!("resume {}", component.name);
        }

        component.version = self.earlier.len();
        format!("repair {}", component.name)
    }

    fn edit(&mut self, index: usize) -> String {
        let infra = self.components[INFRA].name.clone();
        let component = &mut self.components[index];
        let name = &component.name;

        match (self.random.below(10), index) {
            (0, CHILD | RELEASE) => {
                component.is_removed = true;
                format!("remove {name}")
            }
            (1, APP | CHILD) => {
                component.keeps_objects = !component.keeps_objects;
                format!("set prune of {name} to {}", !component.keeps_objects)
            }
            (2, APP | CHILD) => {
                component.depends_on = component.depends_on.is_none().then_some(infra);
                format!("toggle the dependency of {name}")
            }
            _ => self.edit_objects(index),
        }
    }

    fn edit_objects(&mut self, index: usize) -> String {
        let component = &mut self.components[index];
        component.version = self.earlier.len();
        let objects = &mut component.objects;

        if objects.is_empty() || self.random.once_in(6) {
            let name = format!("{}-new{}", component.name, component.version);
            objects.push(Object {
                name: name.clone(),
                is_claim: true,
                is_protected: false,
            });
            return format!("add {name}");
        }

        // People protect an object in order to remove it next.
        let chosen = self.random.below(objects.len());
        let protected = objects.iter().position(|object| object.is_protected);
        match (self.random.below(6), protected) {
            (0, _) => format!("update {}", component.name),
            (1..3, _) => format!("remove {}", objects.remove(chosen).name),
            (_, Some(protected)) => format!("remove {}", objects.remove(protected).name),
            (_, None) => {
                objects[chosen].is_protected = true;
                format!("protect {}", objects[chosen].name)
            }
        }
    }
}
