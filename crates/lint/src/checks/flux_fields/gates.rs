//! The fields that need the feature gate for the identity of a single object.

use super::fault::Fault;
use super::object::{FluxObject, literal};
use crate::message::message;

const GATE: &str = "ObjectLevelWorkloadIdentity";
const ACCOUNT: &str = "spec.serviceAccountName";
const DECRYPTION_ACCOUNT: &str = "spec.decryption.serviceAccountName";
const KUBE_CONFIG: &str = "spec.kubeConfig.configMapRef.name";

pub(super) fn check(object: &FluxObject<'_>, faults: &mut Vec<Fault>) {
    let Some(field) = gated_field(object) else {
        return;
    };

    let flags = object.flags();
    let may_be_enabled = flags.gate(GATE).unwrap_or(!flags.is_complete());
    // Flux 2.10 retires the gate, and always has the feature.
    let has_gate = object.linked.is_flux_since(2, 6) && !object.linked.is_flux_since(2, 10);
    if may_be_enabled || !has_gate {
        return;
    }

    let may_have_pull_secrets =
        object.kind == "OCIRepository" && object.referent("ServiceAccount", ACCOUNT).is_none();
    let message = message!(
        "{} needs the feature gate `{}`",
        object.describe(field),
        GATE
    );
    let fault = Fault::new(object, field, message)
        .fails_with(&format!("{GATE} feature gate"))
        .doubt(may_have_pull_secrets.then_some("the ServiceAccount may have pull secrets"))
        .help(format!(
            "start {} with `--feature-gates={GATE}=true`, or use the controller's own identity",
            object.controller()
        ));
    faults.push(fault);
}

/// Returns the field for which the controller requests the token of a ServiceAccount.
fn gated_field(object: &FluxObject<'_>) -> Option<&'static str> {
    let has_cloud_account = object.cloud().is_some() && object.text(ACCOUNT).is_some();
    match object.kind {
        "GitRepository" | "Bucket" if has_cloud_account => Some(ACCOUNT),
        "OCIRepository" if has_cloud_account && !has_pull_secrets(object) => Some(ACCOUNT),
        "Kustomization" if object.text(DECRYPTION_ACCOUNT).is_some() => Some(DECRYPTION_ACCOUNT),
        "Kustomization" | "HelmRelease" => {
            let config = object.referent("ConfigMap", KUBE_CONFIG)?;
            let account = literal(config.field(&["data", "serviceAccountName"])?)?;
            (!account.is_empty()).then_some(KUBE_CONFIG)
        }
        _ => None,
    }
}

fn has_pull_secrets(source: &FluxObject<'_>) -> bool {
    let account = source.referent("ServiceAccount", ACCOUNT);
    source.has("spec.secretRef")
        || account.is_some_and(|account| !account.items(&["imagePullSecrets"]).is_empty())
}
