//! Encrypted files that a build reads: inputs of secret generators and patches.

use ecow::{EcoString, eco_format};
use kustomize::Documents;
use kustomize::kustomization::{Item, Kustomization};
use rustc_hash::{FxHashMap, FxHashSet};
use vfs::{Kind, Memory, Overlay, Tree};
use yaml::Span;

use super::format::Format;
use super::{Damage, Markers, recipients};
use crate::build::generate::FILE_NAMES;
use crate::support::usage::Decrypted;

/// Maximum number of directories searched.
const MAX_DIRECTORIES: usize = 10_000;

/// Simulates the controller's decryption before a build and returns the resulting artifact, or
/// `None` if nothing is encrypted.
///
/// This covers the files of `secretGenerator` and `patches`, but not `configMapGenerator`, in
/// `dir` and its local bases and components.
///
/// `root` is the kustomization of `dir`. Files that cannot be decrypted are added to `damaged`,
/// the encrypted values to `markers`, and the files with their keys to `inputs`.
pub(crate) fn decrypt_inputs(
    documents: &Documents,
    dir: &str,
    root: &Kustomization,
    damaged: &mut Vec<Damage>,
    markers: &mut Markers,
    inputs: &mut Vec<Decrypted>,
) -> Option<Documents> {
    let mut decryptor = Decryptor {
        documents,
        damaged,
        markers,
        inputs,
        seen: FxHashSet::default(),
        decrypted: FxHashMap::default(),
    };
    decryptor.directory(dir, root);
    if decryptor.decrypted.is_empty() {
        return None;
    }

    let files = decryptor
        .decrypted
        .into_iter()
        .map(|(p, t)| (p, t.into_bytes()));
    let upper = Memory::new(files).ok()?;
    let tree = Tree::new(Overlay::new(upper, documents.tree().clone()));
    Some(Documents::new(tree, documents.sources().clone()))
}

struct Decryptor<'a> {
    documents: &'a Documents,
    damaged: &'a mut Vec<Damage>,
    markers: &'a mut Markers,
    inputs: &'a mut Vec<Decrypted>,
    seen: FxHashSet<EcoString>,
    decrypted: FxHashMap<EcoString, String>,
}

impl Decryptor<'_> {
    fn directory(&mut self, dir: &str, root: &Kustomization) {
        self.seen.insert(dir.into());
        let mut pending = Vec::new();
        self.visit(dir, root, &mut pending);
        while let Some(dir) = pending.pop() {
            if self.seen.len() >= MAX_DIRECTORIES || !self.seen.insert(dir.clone()) {
                continue;
            }
            // Load errors are reported by the build.
            if let Some(kustomization) = self.load(&dir) {
                self.visit(&dir, &kustomization, &mut pending);
            }
        }
    }

    fn load(&self, dir: &str) -> Option<std::sync::Arc<Kustomization>> {
        let path = FILE_NAMES.iter().find_map(|name| {
            let path = vfs::join(dir, name).ok()?;
            (self.documents.tree().probe(&path) == Some(Kind::File)).then_some(path)
        })?;
        self.documents.kustomization(&path).ok()
    }

    fn visit(&mut self, dir: &str, kustomization: &Kustomization, pending: &mut Vec<EcoString>) {
        for generator in &kustomization.secrets {
            for file in &generator.files {
                let (key, path) = match file.text.split_once('=') {
                    Some((key, path)) => (key, path),
                    None => (file.text.as_str(), file.text.as_str()),
                };
                self.file(dir, path, Format::from_path(key), file.span);
            }

            for file in &generator.envs {
                let format = match Format::from_path(&file.text) {
                    Format::Binary => Format::Dotenv,
                    format => format,
                };
                self.file(dir, &file.text, format, file.span);
            }
        }

        for patch in &kustomization.patches {
            if let Some(path) = &patch.path {
                self.file(dir, &path.text, Format::from_path(&path.text), path.span);
            }
        }

        let children = kustomization
            .resources
            .iter()
            .chain(&kustomization.components);
        pending.extend(children.filter_map(|item| self.subdirectory(dir, item)));
    }

    /// Resolves a kustomization entry, if it is a directory.
    fn subdirectory(&self, dir: &str, item: &Item) -> Option<EcoString> {
        let path = vfs::join(dir, &item.text).ok()?;
        (self.documents.tree().probe(&path) == Some(Kind::Directory)).then_some(path)
    }

    fn file(&mut self, dir: &str, path: &str, format: Format, span: Span) {
        let Ok(path) = vfs::join(dir, path) else {
            return;
        };
        if self.decrypted.contains_key(&path) {
            return;
        }
        let Ok(bytes) = self.documents.bytes(&path) else {
            return;
        };
        if !format.is_encrypted(&bytes) {
            return;
        }

        let text = String::from_utf8_lossy(&bytes);
        self.damaged.extend(format.damage(&text).map(|it| Damage {
            message: eco_format!("failed to decrypt `{path}`: {}", it.message),
            span,
        }));

        if let Some(recipients) = recipients::of_file(format, &text) {
            self.inputs.push(Decrypted {
                name: path.clone(),
                span,
                recipients,
            });
        }

        let decrypted = format.decrypt(&text, &path, self.markers);
        self.decrypted.insert(path, decrypted);
    }
}
