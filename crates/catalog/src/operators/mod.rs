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
    crossplane,
    doppler,
    external_secrets,
    flux,
    infisical,
    networking,
    object_bucket,
    onepassword,
    rabbitmq,
    reflector,
    replicator,
    sealed_secrets,
    secret_generator,
    sops_secrets,
    strimzi,
    tenancy,
    vault,
}
