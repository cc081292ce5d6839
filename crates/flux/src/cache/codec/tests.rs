use yaml::{FileId, Limits, Node, Value};

use super::{Encoder, Tables};

const TEXT: &str = "a: !custom 'x'\nb: [1, 2.5, null, true, {c: \"d\"}]\ne: |\n  text\n";

fn encode(node: &Node) -> Vec<u8> {
    let mut encoder = Encoder::default();
    encoder.declare_file(FileId(7), &true);
    encoder.put(node);
    encoder.finish(&false).unwrap().0
}

fn decode(record: &[u8], file: FileId) -> Option<Node> {
    let (_, tables) = Tables::after_header::<bool>(record)?;
    tables.body(|_: bool| Some(file))
}

fn parse(file: FileId) -> Node {
    yaml::parse(TEXT, file, &Limits::default()).unwrap()[0].clone()
}

#[test]
fn nodes_keep_everything_and_move_to_the_new_file() {
    let decoded = decode(&encode(&parse(FileId(7))), FileId(9)).unwrap();
    assert_eq!(format!("{decoded:?}"), format!("{:?}", parse(FileId(9))));
}

#[test]
fn undeclared_files_prevent_a_record() {
    let mut encoder = Encoder::default();
    encoder.put(&parse(FileId(7)));
    assert!(encoder.finish(&false).is_none());
}

#[test]
fn equal_collections_are_shared() {
    let list = || Node::seq([Node::int(1), Node::int(2)]);
    let decoded = decode(&encode(&Node::seq([list(), list()])), FileId(0)).unwrap();
    let [first, second] = [0, 1].map(|index| decoded.items()[index].items().as_ptr());
    assert_eq!(first, second);
}

#[test]
fn truncated_records_are_rejected() {
    let record = encode(&parse(FileId(7)));
    for length in 0..record.len() {
        assert!(decode(&record[..length], FileId(0)).is_none(), "{length}");
    }
}

#[test]
fn exponential_sharing_is_rejected() {
    // No strings, the header, no files, the first span, and the number of collections.
    let record = |levels: u8| {
        let mut record = vec![0, 0, 0, 0, 0, 0, levels + 1, 0];
        for level in 0..levels {
            record.extend([4, 0x12, level, 0x12, level]);
        }
        record.extend([0x12, levels]);
        record
    };
    let small = decode(&record(3), FileId(0)).unwrap();
    assert!(matches!(small.value, Value::Sequence(items) if items.len() == 2));
    assert!(decode(&record(60), FileId(0)).is_none());
}
