//! Writes the files of a history.

use super::history::{Component, Fault};
use crate::deletions::history::common_files;

/// The error of a chart that fails to render.
pub(super) const RENDER_ERROR: &str = "the values are refused";

const SOURCE: &str = "sourceRef: {kind: GitRepository, name: flux-system}";

/// Returns the files of one commit. Those that histories have in common are equal.
pub(super) fn files(components: &[Component]) -> Vec<(String, String)> {
    let mut files = common_files();
    files.retain(|(path, _)| !path.starts_with("chart/templates/"));
    files.push(("chart/templates/all.yaml".into(), template()));

    let present = Vec::from_iter(components.iter().filter(|it| !it.is_removed));
    for component in &present {
        let name = &component.name;
        let file = match &component.parent {
            Some(parent) => format!("apps/{parent}/{name}.yaml"),
            None => format!("cluster/{name}.yaml"),
        };
        if let Some(remediation) = component.remediation {
            files.push((file, release(component, remediation)));
            continue;
        }

        let mut list = "resources:\n  - objects.yaml\n".to_owned();
        for child in present.iter().filter(|it| it.parent.as_ref() == Some(name)) {
            list += &format!("  - {}.yaml\n", child.name);
        }
        if component.fault == Some(Fault::FailedBuild) {
            list += "  - absent.yaml\n";
        }

        files.push((file, kustomization(component)));
        files.push((format!("apps/{name}/kustomization.yaml"), list));
        files.push((format!("apps/{name}/objects.yaml"), objects(component)));
    }
    files
}

fn kustomization(component: &Component) -> String {
    let Component {
        name, is_suspended, ..
    } = component;
    let prunes = !component.keeps_objects;
    let mut text = format!(
        "apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {{name: {name}, namespace: flux-system}}
spec:
  interval: 1h
  path: ./apps/{name}
  prune: {prunes}
  suspend: {is_suspended}
  {SOURCE}
"
    );
    if let Some(dependency) = &component.depends_on {
        text += &format!("  dependsOn: [{{name: {dependency}}}]\n");
    }
    text
}

fn objects(component: &Component) -> String {
    let name = &component.name;
    let mut text = permanent_objects(name, &component.version.to_string(), access_mode(component));
    for object in &component.objects {
        let annotations = if object.is_protected {
            "  annotations: {kustomize.toolkit.fluxcd.io/prune: disabled}\n"
        } else {
            ""
        };
        text += &if object.is_claim {
            claim(&object.name, annotations, "ReadWriteOnce")
        } else {
            header("ConfigMap", &object.name) + annotations
        };
    }

    if component.fault == Some(Fault::InvalidObject) {
        text += &invalid_service(name);
    }
    text
}

fn release(component: &Component, remediation: &str) -> String {
    let Component {
        name,
        is_suspended,
        version,
        ..
    } = component;
    let access_mode = access_mode(component);
    let is_invalid = component.fault == Some(Fault::InvalidObject);
    let is_refused = component.fault == Some(Fault::FailedBuild);

    let mut text = format!(
        "apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {{name: {name}, namespace: flux-system}}
spec:
  interval: 1h
  suspend: {is_suspended}
  releaseName: {name}
  targetNamespace: default
  chart: {{spec: {{chart: ./chart, {SOURCE}}}}}
  install: {{disableWait: true}}
  upgrade: {{disableWait: true, remediation: {remediation}}}
  rollback: {{disableWait: true}}
  values:
    commit: {version}
    accessMode: {access_mode}
    invalid: {is_invalid}
    refused: {is_refused}
    objects:
"
    );
    for object in &component.objects {
        text += &format!(
            "      - {{name: {}, claim: {}, keep: {}}}\n",
            object.name, object.is_claim, object.is_protected
        );
    }
    text
}

/// Returns a template that renders the same objects as [`objects`].
fn template() -> String {
    let (release, name) = ("{{ .Release.Name }}", "{{ .name }}");
    let keep = "{{- if .keep }}\n  annotations: {helm.sh/resource-policy: keep}\n{{- end }}\n";
    [
        "{{- if .Values.refused }}{{ fail \"",
        RENDER_ERROR,
        "\" }}{{ end }}\n",
        &permanent_objects(release, "{{ .Values.commit }}", "{{ .Values.accessMode }}"),
        "{{- range .Values.objects }}\n{{- if .claim }}\n",
        &claim(name, keep, "ReadWriteOnce"),
        "{{- else }}\n",
        &header("ConfigMap", name),
        keep,
        "{{- end }}\n{{- end }}\n{{- if .Values.invalid }}\n",
        &invalid_service(release),
        "{{- end }}\n",
    ]
    .concat()
}

/// Returns the ConfigMap with the version of a component, and the claim with the immutable field.
fn permanent_objects(name: &str, version: &str, access_mode: &str) -> String {
    header("ConfigMap", &format!("{name}-version"))
        + &format!("data:\n  commit: '{version}'\n")
        + &claim(&format!("{name}-data"), "", access_mode)
}

fn access_mode(component: &Component) -> &'static str {
    match component.fault {
        Some(Fault::ImmutableField) => "ReadWriteMany",
        _ => "ReadWriteOnce",
    }
}

fn claim(name: &str, annotations: &str, access_mode: &str) -> String {
    header("PersistentVolumeClaim", name)
        + annotations
        + &format!("spec:\n  accessModes: [{access_mode}]\n")
        + "  resources: {requests: {storage: 1Gi}}\n"
}

fn invalid_service(name: &str) -> String {
    header("Service", name) + "spec:\n  ports: [{port: 70000}]\n"
}

fn header(kind: &str, name: &str) -> String {
    format!("---\napiVersion: v1\nkind: {kind}\nmetadata:\n  name: {name}\n  namespace: default\n")
}
