//! FL-R018: an in-cluster address names a Service that is missing or not ordered.

use ecow::eco_format;
use link::{AddressUse, Deployed, Linked, nearest};
use rustc_hash::FxHashSet;

use crate::advice::correction::{Correction, Site, Witnesses, written};
use crate::advice::dependency;
use crate::advice::misspelt_name::context;
use crate::advice::reference_hints::is_unique;
use crate::finding::{Proposal, Subject};
use crate::framework::package_advice::{ADD_DEPENDENCY, PackageAdvice};
use crate::framework::supersession::Topic;
use crate::message::message;
use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-R018",
    name: "untracked-address",
    severity: Severity::Info,
    evidence: Evidence::Heuristic,
    question: FindingSource::Graph,
    summary: "an in-cluster address names a Service that is missing or not ordered",
    check,
};

pub(crate) const IN_PACKAGES: PackageAdvice = PackageAdvice::HelpFor(|finding| {
    // With one component, the Service does not exist at all.
    (finding.components.len() > 1).then(|| ADD_DEPENDENCY.into())
});

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    let mut is_ordered = linked.ordering();
    let mut seen = FxHashSet::default();
    let all = linked.addresses();
    for found in &all {
        let (client, address) = (found.client, found.address);
        // Another domain may belong to another cluster.
        if !matches!(address.domain, "" | "cluster.local")
            || !seen.insert((client.owner(), address.namespace, address.name))
        {
            continue;
        }

        // A ConfigMap that no pod can mount may contain the values of another cluster.
        if !linked.has_workloads(client.cluster(), client.namespace()) {
            continue;
        }

        match found.service {
            Some(service) if !is_ordered(service.owner(), client.owner()) => {
                report_unordered(linked, found, service, sink)
            }
            None if !may_resolve(linked, found) => report_missing(linked, found, &all, sink),
            _ => {}
        }
    }
}

fn may_resolve(linked: &Linked<'_>, found: &AddressUse<'_>) -> bool {
    let (cluster, namespace, name) = (
        found.client.cluster(),
        found.address.namespace,
        found.address.name,
    );
    (namespace, name) == ("default", "kubernetes")
        || linked.may_exist(cluster, "Service", namespace, name)
        || linked.may_have_unrendered_workloads(cluster, namespace)
}

fn subject(found: &AddressUse<'_>) -> Subject {
    let (name, namespace) = (found.address.name, found.address.namespace);
    Subject::Part(eco_format!("{name}.{namespace}.svc"))
}

fn report_missing(
    linked: &Linked<'_>,
    found: &AddressUse<'_>,
    all: &[AddressUse<'_>],
    sink: &mut Sink<'_>,
) {
    let (client, namespace, name) = (found.client, found.address.namespace, found.address.name);
    let services = linked.exports.names(client.cluster(), "", "Service");
    let elsewhere = services
        .iter()
        .find(|service| service.1 == name)
        .map(|service| (name, service.0.as_str()));
    let neighbours = services
        .iter()
        .filter(|service| service.0 == namespace)
        .map(|service| service.1.as_str());

    let intended = elsewhere.or_else(|| Some((nearest(name, neighbours.clone())?, namespace)));
    let old = eco_format!("{name}.{namespace}.svc");
    let correction = intended.map(|(other, home)| {
        let is_clear = match elsewhere {
            Some(_) => is_unique(services, name),
            None => {
                let correction = Correction::new(Site::Value, name, other).among(neighbours);
                let witnesses = Witnesses {
                    is_established: false,
                    context: &context(client.component, Some(client.object)),
                    is_repeated: &|| false,
                };
                correction.of_reference(&witnesses).is_clear
            }
        };
        Correction::new(Site::Value, &old, &eco_format!("{other}.{home}.svc")).only_if(is_clear)
    });

    let is_same = |it: &&AddressUse<'_>| {
        (it.client.owner(), it.address.namespace, it.address.name)
            == (client.owner(), namespace, name)
    };
    let spans = all
        .iter()
        .filter(is_same)
        .filter_map(|it| written(it.client.component, it.client.object, it.span, &old));

    let message = message!(
        "{} uses `{name}.{namespace}.svc`, but nothing creates that Service",
        phrases::object(client.identity())
    );
    sink.report([client.owner()], message)
        .key(linked.name(client.owner()))
        .key(eco_format!("{namespace}/{name}"))
        .object(client.identity())
        .covers([Topic::MissingService {
            cluster: client.cluster().into(),
            namespace: namespace.into(),
            name: name.into(),
        }])
        .severity(Severity::Warning)
        .at(found.span)
        .about(subject(found))
        .help("correct or remove the address, or add the Service")
        .correct(correction, spans)
        .done();
}

fn report_unordered(
    linked: &Linked<'_>,
    found: &AddressUse<'_>,
    service: Deployed<'_>,
    sink: &mut Sink<'_>,
) {
    let (client, server) = (found.client.owner(), service.owner());
    let Some(edge) = dependency::between(linked, client, server) else {
        return;
    };

    let (name, other) = (linked.name(client), linked.name(server));
    let message = message!(
        "`{name}` uses the address of {}, but does not wait for `{other}`",
        phrases::object(service.identity())
    );
    sink.report([client, server], message)
        .key(name)
        .key(other)
        .key(service.identity())
        .object(found.client.identity())
        .at(found.span)
        .about(subject(found))
        .help(eco_format!(
            "if its pods cannot start without the Service, {}",
            dependency::help(linked, &edge)
        ))
        // Most clients can start without their server.
        .propose(dependency::fix(linked, &edge).map(|fix| Proposal::guess(fix.title, fix.edits)))
        .done();
}
