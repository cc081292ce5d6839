//! Keys, certificates and passwords. Random values are replaced by well-formed placeholders
//! derived from the call site.

mod certificates;
mod der;
mod keys;
mod passwords;

use gotmpl::{Functions, Value};

use super::{TEXT, charged_string, unstable};

pub(super) fn add(all: &mut Functions) {
    all.add("genPrivateKey", &[TEXT], |cx, args| {
        let ty = args.text(0).into_owned();
        unstable::record(cx, "genPrivateKey");
        cx.steps(20_000)?;
        let call_site = format!("key {}", unstable::call_site(cx));
        match keys::placeholder(&ty, &call_site) {
            Some(text) => charged_string(cx, text),
            None => Ok(Value::from(format!("Unknown type {ty}"))),
        }
    });
    certificates::add(all);
    passwords::add(all);
}
