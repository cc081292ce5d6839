//! Azure Key Vault to Kubernetes (akv2k8s).

use crate::entry::{CONFIG_MAP, Entry, Fact, Name, SECRET};

pub(super) const ENTRIES: &[Entry] = &[Entry::Kinds(
    "spv.no",
    &["AzureKeyVaultSecret"],
    &[
        Fact::Creates(SECRET, Name::Field("spec.output.secret.name")),
        Fact::Creates(CONFIG_MAP, Name::Field("spec.output.configMap.name")),
    ],
)];
