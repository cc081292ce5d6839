//! Edits by hand to SOPS files, and to the credentials that decrypt them.

use review::Verdict;

use crate::fixture::{Outcome, cluster, config, plain_review};

const KEY: &str = "secretRef: {name: sops}";

/// An age file of the right form, with filler in place of its keys.
const ARMOR: [&str; 7] = [
    "-----BEGIN AGE ENCRYPTED FILE-----",
    "YWdlLWVuY3J5cHRpb24ub3JnL3YxCi0+IFgyNTUxOSBBQUFBQUFBQUFBQUFBQUFB",
    "QUFBQUFBQUFBQUFBQUFBQUFBQUFBQUFBQUFBCkVFRUVFRUVFRUVFRUVFRUVFRUVF",
    "RUVFRUVFRUVFRUVFRUVFRUVFRUVFRUUKLS0tIElJSUlJSUlJSUlJSUlJSUlJSUlJ",
    "SUlJSUlJSUlJSUlJSUlJSUlJSUlJSUkKAAECAwQFBgcICQoLDA0ODxAREhMUFRYX",
    "GBkaGxwdHh8gISIjJCUmJygpKissLS4vMDEyMzQ1Njc4OTo7PD0+Pw==",
    "-----END AGE ENCRYPTED FILE-----",
];

fn ciphertext(vector: &str) -> String {
    format!("ENC[AES256_GCM,data:c2hvcA==,iv:{vector},tag:AAAAAAAAAAAAAAAAAAAAAA==,type:str]")
}

fn secret() -> String {
    format!(
        "=== apps/all.yaml\napiVersion: v1\nkind: Secret\nmetadata: {{name: login, namespace: default}}\n\
         data:\n  user: {}\nsops:\n  age: [{{recipient: age1main, enc: \"{}\\n\"}}]\n  mac: {}\n  \
         lastmodified: '2026-01-01T00:00:00Z'\n  encrypted_regex: ^(stringD)?d?ata$\n",
        ciphertext("VVVV"),
        ARMOR.join("\\n"),
        ciphertext("MMMM")
    )
}

fn dotenv() -> String {
    format!(
        "=== apps/kustomization.yaml\nsecretGenerator: [{{name: login, namespace: default, envs: [a.env]}}]\n\
         === apps/a.env\nuser={}\nsops_age__list_0__map_enc={}\\n\nsops_mac={}\n\
         sops_age__list_0__map_recipient=age1main\nsops_lastmodified=2026-01-01T00:00:00Z\n",
        ciphertext("VVVV"),
        ARMOR.join("\\n"),
        ciphertext("MMMM")
    )
}

fn review(credentials: &str, files: &str) -> Outcome {
    let fields = format!("path: ./apps, decryption: {{provider: sops, {credentials}}}");
    let settings = "externals: {secrets: [{name: sops, namespace: flux-system}, {name: git, namespace: flux-system}]}";
    plain_review(&(cluster("main", &fields) + &config(settings) + files))
}

#[test]
fn other_credentials_may_lack_the_key() {
    for credentials in [
        "«secretRef: {name: sops}|»",
        "secretRef: {name: «sops|git»}",
    ] {
        review(credentials, &secret()).says("no longer decrypts with sops");
    }
    review("«|secretRef: {name: sops}»", &secret()).assert(Verdict::Safe, false);
}

#[test]
fn a_ciphertext_is_bound_to_its_path() {
    for files in [
        secret().replace("user", "«user|name»"),
        secret().replace("\ndata:", "\n«data|stringData»:"),
        dotenv().replace("user", "«user|name»"),
    ] {
        review(KEY, &files).says("has a ciphertext that was encrypted for");
        review(KEY, &files.replace("VVVV", "«VVVV|WWWW»")).assert(Verdict::Safe, false);
    }
}

#[test]
fn an_age_key_needs_each_of_its_lines() {
    for line in ARMOR {
        let damage = |text: String| text.replace(&format!("{line}\\n"), &format!("«{line}\\n|»"));
        for files in [secret(), dotenv()] {
            review(KEY, &damage(files))
                .assert(Verdict::Unsafe, true)
                .says("truncated or garbled enc");
        }
        review(KEY, &damage(secret() + "  kms: [{arn: main}]\n")).assert(Verdict::Safe, false);
    }
}

#[test]
fn a_ciphertext_that_stays_gets_one_error() {
    let without_mac = secret().replace("mac:", "«mac|other»:");
    assert_eq!(review(KEY, &without_mac).rules("findings"), ["FL-G008"]);

    let without_block = secret().replace("sops:", "«sops:") + "|»";
    assert_eq!(review(KEY, &without_block).rules("findings"), ["FL-G012"]);
}
