//! How image-reflector-controller filters and orders the tags of an image.

use std::cell::RefCell;
use std::cmp::Ordering;
use std::rc::Rc;

use gostd::regexp::Regexp;
use helm::semver::{Constraint, Version};
use model::Object;
use model::internal::ImageWriter;
use rustc_hash::FxHashMap;
use yaml::Node;

use super::sample;

/// The size in bytes up to which a pattern or replacement is evaluated.
const MAX_EXPRESSION: usize = 4 << 10;

/// Compiled regular expressions. The policies of a repository share a few.
#[derive(Default)]
pub(super) struct Patterns(RefCell<FxHashMap<String, Option<Rc<Regexp>>>>);

impl Patterns {
    /// Returns `None` for an unknown or invalid pattern.
    fn compile(&self, pattern: &str) -> Option<Rc<Regexp>> {
        if !link::is_literal(pattern) || pattern.len() > MAX_EXPRESSION {
            return None;
        }
        let mut compiled = self.0.borrow_mut();
        let entry = compiled.entry(pattern.into());
        entry
            .or_insert_with(|| Regexp::new(pattern).ok().map(Rc::new))
            .clone()
    }
}

/// The choice in `spec.policy`.
pub(super) enum Order {
    SemVer(Constraint),
    Alphabetical,
    Numerical,
}

/// The settings with which a policy selects a tag.
pub(super) struct Selection<'a> {
    pub order: Order,
    pub pattern: &'a str,
    pub extract: &'a str,
    is_descending: bool,
    filter: Rc<Regexp>,
    exclusions: Vec<Rc<Regexp>>,
}

impl<'a> Selection<'a> {
    /// Reads an ImagePolicy. Returns `None` if it is invalid, or has an unknown value.
    pub fn new(policy: &'a Object, patterns: &Patterns) -> Option<Self> {
        let spec = policy.node.get("spec")?;
        let choice = |name| spec.path(&["policy", name]).filter(|it| it.is_map());

        // The controller takes the first of these that is set.
        let (order, settings) = if let Some(semver) = choice("semver") {
            let range = semver
                .str_at(&["range"])
                .filter(|it| link::is_literal(it))?;
            (Order::SemVer(Constraint::parse(range).ok()?), semver)
        } else if let Some(alphabetical) = choice("alphabetical") {
            (Order::Alphabetical, alphabetical)
        } else {
            (Order::Numerical, choice("numerical")?)
        };
        let is_descending = match settings.str_at(&["order"]) {
            None | Some("asc") => false,
            Some("desc") => true,
            Some(_) => return None,
        };

        let pattern = spec.str_at(&["filterTags", "pattern"]).unwrap_or_default();
        let extract = spec.str_at(&["filterTags", "extract"]).unwrap_or_default();
        if yaml::unknown::contains_part(extract) || extract.len() > MAX_EXPRESSION {
            return None;
        }

        Some(Selection {
            order,
            pattern,
            extract,
            is_descending,
            filter: patterns.compile(pattern)?,
            exclusions: Vec::new(),
        })
    }

    /// Like [`Self::new`], without the tags that the ImageRepository excludes.
    pub fn of_writer(writer: &'a ImageWriter, patterns: &Patterns) -> Option<Self> {
        let mut selection = Self::new(&writer.policy, patterns)?;
        let repository = writer.repository.as_ref();
        let list = repository.and_then(|it| it.node.path(&["spec", "exclusionList"]));
        for pattern in list.into_iter().flat_map(Node::items) {
            selection
                .exclusions
                .push(patterns.compile(pattern.as_str()?)?);
        }
        Some(selection)
    }

    /// Returns the string by which a tag is ordered, or `None` if the tag is filtered out.
    pub fn sort_key(&self, tag: &str) -> Option<String> {
        let bytes = tag.as_bytes();
        if self.exclusions.iter().any(|it| it.is_match(bytes)) {
            return None;
        }

        let extracted = self.filter.expand_first(bytes, self.extract.as_bytes())?;
        if self.extract.is_empty() {
            return Some(tag.into());
        }
        String::from_utf8(extracted).ok()
    }

    /// Whether the policy can select a tag.
    pub fn admits(&self, tag: &str) -> bool {
        self.sort_key(tag).is_some_and(|key| match &self.order {
            Order::SemVer(range) => version(&key).is_some_and(|it| range.check(&it)),
            Order::Alphabetical => true,
            Order::Numerical => number(&key).is_some(),
        })
    }

    /// Compares two tags that it admits. The policy prefers the greater one.
    pub fn compare(&self, left: &str, right: &str) -> Option<Ordering> {
        let (left, right) = (self.sort_key(left)?, self.sort_key(right)?);
        let ordering = match self.order {
            Order::SemVer(_) => version(&left)?.compare(&version(&right)?),
            Order::Alphabetical => left.cmp(&right),
            Order::Numerical => number(&left)?.partial_cmp(&number(&right)?)?,
        };
        Some(if self.is_descending {
            ordering.reverse()
        } else {
            ordering
        })
    }

    /// Returns a group that `extract` names, and the pattern does not have.
    pub fn undefined_group(&self) -> Option<&'a str> {
        self.filter.undefined_group(self.extract.as_bytes())
    }

    /// Returns an example of what a numerical policy has to parse, if its filter yields no numbers.
    pub fn non_numeric_example(&self) -> Option<String> {
        if !matches!(self.order, Order::Numerical) {
            return None;
        }
        let key = self.sort_key(&sample::most_numeric(self.pattern)?)?;
        (!key.is_empty() && number(&key).is_none()).then_some(key)
    }
}

/// Parses a version as Flux does, which requires all three numbers.
pub(super) fn version(text: &str) -> Option<Version> {
    if text.split('.').count() < 3 {
        return None;
    }
    Version::parse(text).ok()
}

pub(super) fn number(text: &str) -> Option<f64> {
    gostd::strconv::parse_float(text.as_bytes())
}
