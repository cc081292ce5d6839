//! FL-R015: a `valuesFrom` source is never created, or lacks the key.

use ecow::eco_format;
use link::{Cause, Event, Linked, Phase};

use crate::advice::correction::{Correction, Site, Witnesses};
use crate::checks::{missing_input, new_key};
use crate::message::message;
use crate::{Evidence, FindingSource, Rule, Severity, Sink, nearest, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-R015",
    name: "values-reference",
    severity: Severity::Error,
    evidence: Evidence::Authoritative,
    question: FindingSource::Graph,
    summary: "a ConfigMap or Secret required by `valuesFrom` is never created, or lacks the key",
    check,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    missing_input::check(linked, Cause::Values, sink);
    new_key::check(linked, sink, |import| import.cause == Cause::Values);

    for found in link::internal::missing_keys(linked) {
        let (name, source, key) = (linked.name(found.release), &found.source, &found.key);
        let known = found.known.iter().map(|key| key.as_str());
        let correction = nearest(key, known.clone()).map(|near| {
            let correction = Correction::new(Site::Value, key, near).among(known);
            correction
                .with_help(eco_format!("did you mean `valuesKey: {near}`?"))
                .of_reference(&Witnesses {
                    is_established: false,
                    context: &[name.as_str()],
                    is_repeated: &|| false,
                })
        });

        let help = if found.known.is_empty() {
            "add the key to the source".into()
        } else {
            eco_format!(
                "add the key to the source, or set `valuesKey` to one that it has: {}",
                phrases::list(&found.known)
            )
        };

        let resource = linked
            .component(found.release)
            .map(|release| link::ClusterResourceRef {
                cluster: release.home.clone(),
                item: source.clone(),
            });

        let message = message!("{source} has no key `{key}`, but `{name}` reads values from it");
        sink.report([found.release], message)
            .key(name)
            .key(eco_format!("{source}"))
            .key(key)
            .at(found.span)
            .detail("a release without its values is never installed (\"key not found\")")
            .blocks([Event::Component(found.release, Phase::Start)])
            .keys_of(&resource)
            .help(help)
            .correct(correction, [found.span])
            .done();
    }
}
