//! Findings point at the field that causes an import, so every import needs a span.

use crate::fixture;
use crate::markdown::documents;

#[test]
fn every_import_has_a_span() {
    let mut count = 0;
    for document in documents() {
        for example in &document.examples {
            let graphs = fixture::render(&example.files).graphs();
            let linked = graphs[0].linked();
            for import in &linked.imports {
                count += 1;
                let component = linked.component(import.component).expect("a component");
                let is_implicit_root = component.object.is_none();
                assert!(
                    is_implicit_root || !import.span.is_none(),
                    "{} \"{}\": {import:?}",
                    document.rule,
                    example.title
                );
            }
        }
    }
    assert!(count > 200, "only {count} imports");
}
