//! The signatures of all functions, and the environments that have them.

use std::sync::LazyLock;

use rustc_hash::FxHashMap;

use crate::Type;

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Dialect {
    /// The minor versions of the server and of the libraries that it enables.
    Kubernetes {
        server: u32,
        compatibility: u32,
    },
    Flux,
    Unrestricted,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Library {
    Standard,
    OptionalLists,
    FormattingAndSets,
    FluxOnly,
    Kubernetes,
    Network,
    FormatsAndSelectors,
    TwoVariableMacros,
    Semver,
    ExtendedLists,
    Includes,
}

impl Dialect {
    pub(crate) fn has(self, library: Library) -> bool {
        match self {
            Dialect::Unrestricted => true,
            Dialect::Flux => matches!(
                library,
                Library::Standard
                    | Library::OptionalLists
                    | Library::FormattingAndSets
                    | Library::FluxOnly
            ),
            Dialect::Kubernetes {
                server,
                compatibility,
            } => match library {
                Library::Standard | Library::Kubernetes => true,
                Library::FluxOnly => false,
                // Kubernetes does not pin the version of this library, so it came with cel-go 0.23.
                Library::OptionalLists => server >= 33,
                Library::FormattingAndSets => compatibility >= 29,
                Library::Network => compatibility >= 30,
                Library::FormatsAndSelectors => compatibility >= 31,
                Library::TwoVariableMacros => compatibility >= 32,
                Library::Semver => compatibility >= 33,
                Library::ExtendedLists => compatibility >= 34,
                Library::Includes => compatibility >= 37,
            },
        }
    }

    pub(crate) fn overloads(self, function: &str) -> impl Iterator<Item = &'static Overload> {
        OVERLOADS
            .get(function)
            .into_iter()
            .flatten()
            .filter(move |overload| self.has(overload.library))
    }
}

pub(crate) struct Overload {
    library: Library,
    method: bool,
    /// Includes the receiver. Type variables are numbered 0 and 1.
    pub(crate) parameters: Vec<Type>,
    pub(crate) result: Type,
}

impl Overload {
    pub(crate) fn accepts(&self, method: bool, arguments: usize) -> bool {
        self.method == method && self.parameters.len() == arguments
    }
}

/// One signature per line: `names = parameters -> result | types that T stands for`.
///
/// A name with a leading dot is a method. `A` and `B` are type variables.
const SIGNATURES: [(Library, &str); 10] = [
    (
        Library::Standard,
        "_?_:_ = bool A A -> A
        _==_ _!=_ = A A -> bool
        !_ = bool -> bool
        -_ = T -> T | int double
        _+_ = T T -> T | int uint double string bytes duration list(A)
        _+_ _-_ = timestamp duration -> timestamp
        _+_ = duration timestamp -> timestamp
        _-_ = T T -> duration | timestamp duration
        _-_ _*_ _/_ = T T -> T | int uint double
        _%_ = T T -> T | int uint
        _<_ _<=_ _>_ _>=_ = T T -> bool | bool int uint double string bytes timestamp duration
        _<_ _<=_ _>_ _>=_ = int T -> bool | uint double
        _<_ _<=_ _>_ _>=_ = uint T -> bool | int double
        _<_ _<=_ _>_ _>=_ = double T -> bool | int uint
        _[_] = list(A) int -> A
        _[_] = map(A,B) A -> B
        _[?_] = list(A) int -> optional(A)
        _[?_] = map(A,B) A -> optional(B)
        _[_] _[?_] = optional(list(A)) int -> optional(A)
        _[_] _[?_] = optional(map(A,B)) A -> optional(B)
        @in = A T -> bool | list(A) map(A,B)
        size .size = T -> int | string bytes list(A) map(A,B)
        type = A -> type(A)
        dyn = A -> dyn
        bool = T -> bool | bool string
        bytes = T -> bytes | bytes string
        double = T -> double | double int uint string
        int = T -> int | int uint double string timestamp duration
        uint = T -> uint | uint int double string
        string = T -> string | string bool int uint double bytes timestamp duration
        duration = T -> duration | duration string int
        timestamp = T -> timestamp | timestamp string int
        .contains .startsWith .endsWith .matches matches = string string -> bool
        .getFullYear .getMonth .getDayOfYear .getDayOfMonth = timestamp -> int
        .getFullYear .getMonth .getDayOfYear .getDayOfMonth = timestamp string -> int
        .getDate .getDayOfWeek = timestamp -> int
        .getDate .getDayOfWeek = timestamp string -> int
        .getHours .getMinutes .getSeconds .getMilliseconds = T -> int | timestamp duration
        .getHours .getMinutes .getSeconds .getMilliseconds = timestamp string -> int
        optional.of optional.ofNonZeroValue = A -> optional(A)
        optional.none = -> optional(A)
        .value = optional(A) -> A
        .hasValue = optional(A) -> bool
        .or = optional(A) optional(A) -> optional(A)
        .orValue = optional(A) A -> A
        .charAt .substring = string int -> string
        .substring = string int int -> string
        .indexOf .lastIndexOf = string string -> int
        .indexOf .lastIndexOf = string string int -> int
        .lowerAscii .upperAscii .trim = string -> string
        .replace = string string string -> string
        .replace = string string string int -> string
        .split = string string -> list(string)
        .split = string string int -> list(string)
        .join = list(string) -> string
        .join = list(string) string -> string",
    ),
    (
        Library::OptionalLists,
        ".first .last = list(A) -> optional(A)
        optional.unwrap .unwrapOpt = list(optional(A)) -> list(A)",
    ),
    (
        Library::FormattingAndSets,
        ".format = string list(dyn) -> string
        strings.quote = string -> string
        sets.contains sets.equivalent sets.intersects = list(A) list(A) -> bool",
    ),
    (
        Library::FluxOnly,
        ".reverse = string -> string
        json.encode = dyn -> string
        base64.encode = bytes -> string
        base64.decode = string -> bytes",
    ),
    (
        Library::Kubernetes,
        ".isSorted = list(T) -> bool | int uint double bool duration timestamp string bytes
        .min .max = list(T) -> T | int uint double bool duration timestamp string bytes
        .sum = list(T) -> T | int uint double duration
        .indexOf .lastIndexOf = list(A) A -> int
        .find = string string -> string
        .findAll = string string -> list(string)
        .findAll = string string int -> list(string)
        isURL isQuantity = string -> bool
        url = string -> URL
        .getScheme .getHost .getHostname .getPort .getEscapedPath = URL -> string
        .getQuery = URL -> map(string,list(string))
        quantity = string -> Quantity
        sign .asInteger = Quantity -> int
        .isInteger = Quantity -> bool
        .asApproximateFloat = Quantity -> double
        .isGreaterThan .isLessThan = Quantity Quantity -> bool
        .compareTo = Quantity Quantity -> int
        .add .sub = Quantity T -> Quantity | Quantity int
        .path = Authorizer string -> PathCheck
        .group = Authorizer string -> GroupCheck
        .serviceAccount = Authorizer string string -> Authorizer
        .resource = GroupCheck string -> ResourceCheck
        .subresource .namespace .name = ResourceCheck string -> ResourceCheck
        .check = T string -> Decision | PathCheck ResourceCheck
        .allowed .errored = Decision -> bool
        .reason .error = Decision -> string",
    ),
    (
        Library::Network,
        "isIP isCIDR ip.isCanonical = string -> bool
        ip = string -> net.IP
        cidr = string -> net.CIDR
        string = T -> string | net.IP net.CIDR
        .family = net.IP -> int
        .isUnspecified .isLoopback .isGlobalUnicast = net.IP -> bool
        .isLinkLocalMulticast .isLinkLocalUnicast = net.IP -> bool
        .containsIP = net.CIDR T -> bool | string net.IP
        .containsCIDR = net.CIDR T -> bool | string net.CIDR
        .ip = net.CIDR -> net.IP
        .masked = net.CIDR -> net.CIDR
        .prefixLength = net.CIDR -> int",
    ),
    (
        Library::FormatsAndSelectors,
        ".fieldSelector .labelSelector = ResourceCheck string -> ResourceCheck
        .validate = Format string -> optional(list(string))
        format.named = string -> optional(Format)
        format.dns1123Label format.dns1123Subdomain format.dns1035Label = -> Format
        format.dns1123LabelPrefix format.dns1123SubdomainPrefix = -> Format
        format.dns1035LabelPrefix format.qualifiedName format.labelValue = -> Format
        format.uri format.uuid format.byte format.date format.datetime = -> Format",
    ),
    (
        Library::Semver,
        "semver = string -> Semver
        semver = string bool -> Semver
        isSemver = string -> bool
        isSemver = string bool -> bool
        .isGreaterThan .isLessThan = Semver Semver -> bool
        .compareTo = Semver Semver -> int
        .major .minor .patch = Semver -> int",
    ),
    (
        Library::ExtendedLists,
        ".slice = list(A) int int -> list(A)
        .flatten = list(list(A)) -> list(A)
        .flatten = list(dyn) int -> list(dyn)
        .distinct .reverse = list(A) -> list(A)
        lists.range = int -> list(int)
        .sort = list(T) -> list(T) | int uint double bool duration timestamp string bytes
        .@sortByAssociatedKeys = list(A) list(T) -> list(A) | int uint double bool
        .@sortByAssociatedKeys = list(A) list(T) -> list(A) | duration timestamp string bytes",
    ),
    (Library::Includes, ".includes = dyn dyn -> bool"),
];

static OVERLOADS: LazyLock<FxHashMap<&str, Vec<Overload>>> = LazyLock::new(|| {
    let mut table: FxHashMap<_, Vec<_>> = FxHashMap::default();
    for (library, lines) in SIGNATURES {
        for line in lines.lines() {
            let (line, choices) = line.split_once(" | ").unwrap_or((line, "dyn"));
            let (names, signature) = line.split_once(" = ").unwrap_or_default();
            let (parameters, result) = signature.split_once("-> ").unwrap_or_default();
            for name in names.split_whitespace() {
                let overloads = choices.split(' ').map(|choice| Overload {
                    library,
                    method: name.starts_with('.'),
                    parameters: parameters
                        .split_whitespace()
                        .map(|text| parse_type(text, choice))
                        .collect(),
                    result: parse_type(result, choice),
                });
                table
                    .entry(name.trim_start_matches('.'))
                    .or_default()
                    .extend(overloads);
            }
        }
    }
    table
});

fn parse_type(text: &'static str, choice: &'static str) -> Type {
    let parse = |text| parse_type(text, choice);
    let (name, inner) = text
        .strip_suffix(')')
        .and_then(|text| text.split_once('('))
        .unwrap_or((text, ""));
    match name {
        "T" => parse(choice),
        "A" => Type::Variable(0),
        "B" => Type::Variable(1),
        "dyn" => Type::Dyn,
        "duration" => Type::Duration,
        "timestamp" => Type::Timestamp,
        "list" => Type::list(parse(inner)),
        "optional" => Type::optional(parse(inner)),
        "type" => Type::Meta(parse(inner).into()),
        "map" => {
            let (key, value) = inner.split_once(',').unwrap_or_default();
            Type::map(parse(key), parse(value))
        }
        "URL" => Type::Opaque("kubernetes.URL"),
        "Quantity" => Type::Opaque("kubernetes.Quantity"),
        "Semver" => Type::Opaque("kubernetes.Semver"),
        "Format" => Type::Opaque("kubernetes.NamedFormat"),
        "Authorizer" => Type::Opaque("kubernetes.authorization.Authorizer"),
        "PathCheck" => Type::Opaque("kubernetes.authorization.PathCheck"),
        "GroupCheck" => Type::Opaque("kubernetes.authorization.GroupCheck"),
        "ResourceCheck" => Type::Opaque("kubernetes.authorization.ResourceCheck"),
        "Decision" => Type::Opaque("kubernetes.authorization.Decision"),
        _ => Type::named(name).unwrap_or(Type::Opaque(name)),
    }
}
