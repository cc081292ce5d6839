//! The list of operators. Each module exports its `ENTRIES`.

macro_rules! operators {
    ($($name:ident,)*) => {
        $(pub(crate) mod $name;)*
        pub(crate) const ALL: &[&[crate::entry::Entry]] = &[$($name::ENTRIES),*];
    };
}

// Built-in kinds come first because the first matching `Field::Object` wins.
operators! {
    kubernetes,
    azure_key_vault,
    bitwarden,
    cert_manager,
    cloudnative_pg,
    config_syncer,
    crossplane,
    crunchy_postgres,
    doppler,
    dragonfly,
    elastic,
    emqx,
    external_secrets,
    flagger,
    flux,
    grafana,
    infisical,
    keycloak,
    movetokube_postgres,
    networking,
    object_bucket,
    onepassword,
    prometheus,
    rabbitmq,
    reflector,
    replicator,
    rook,
    sealed_secrets,
    secret_generator,
    secrets_store_csi,
    sops_secrets,
    strimzi,
    tenancy,
    tofu,
    vault,
    victoria_metrics,
}
