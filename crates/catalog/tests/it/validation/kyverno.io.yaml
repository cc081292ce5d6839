# Each example is a `spec`. `KIND` and `NAME` replace the defaults, and `OLD` is the `spec` before an update.
duplicate-rule:
  refused: [{rules: [{name: a}, {name: a}]}]
  accepted: [{rules: [{name: a}, {name: b}]}]
rule-type:
  refused:
    - {rules: [{name: a}]}
    - {rules: [{validate: {deny: {}}, mutate: {patchesJson6902: a}}]}
  accepted: [{rules: [{validate: {deny: {}}, mutate: {}}]}]
validation-type:
  refused:
    - {rules: [{validate: {pattern: {}, deny: {}}}]}
    - {rules: [{validate: {message: a}}]}
  accepted: [{rules: [{validate: {message: a, deny: {}}}]}]
mixed-filters:
  refused:
    - {rules: [{match: {any: [{}], all: [{}]}}]}
    - {rules: [{exclude: {any: [{}], resources: {kinds: [Pod]}}}]}
  accepted: [{rules: [{match: {any: [{}], resources: {}}}]}]
excludes-its-match:
  refused: [{rules: [{match: {any: [{resources: {kinds: [Pod]}}]}, exclude: {any: [{resources: {kinds: [Pod]}}]}}]}]
  accepted: [{rules: [{match: {any: [{resources: {kinds: [Pod]}}]}, exclude: {any: [{resources: {names: [a]}}]}}]}]
namespace-filter:
  refused: [{KIND: Policy, rules: [{match: {any: [{resources: {namespaces: [a]}}]}}]}]
  accepted: [{rules: [{match: {any: [{resources: {namespaces: [a]}}]}}]}]
no-targets:
  refused: [{rules: [{mutate: {mutateExistingOnPolicyUpdate: true}}]}]
  accepted: [{rules: [{mutate: {mutateExistingOnPolicyUpdate: true, targets: [{}]}}]}]
webhook-timeout:
  refused: [{webhookTimeoutSeconds: 60}]
  accepted: [{webhookTimeoutSeconds: 30}]
never-runs:
  refused: [{admission: false, background: false}]
  accepted: [{admission: false}]
generate-rule-changes:
  refused: [{OLD: {rules: [{name: a, match: {resources: {kinds: [Pod]}}, generate: {name: b, synchronize: true}}]}, rules: [{name: a, match: {resources: {kinds: [Job]}}, generate: {name: b, synchronize: true}}]}]
  accepted: [{OLD: {rules: [{name: a, match: {resources: {kinds: [Pod]}}, generate: {name: b, synchronize: false}}]}, rules: [{name: a, match: {resources: {kinds: [Job]}}, generate: {name: b, synchronize: false}}]}]
user-filter:
  refused: [{rules: [{exclude: {any: [{clusterRoles: [admin]}]}}]}]
  accepted: [{background: false, rules: [{exclude: {any: [{clusterRoles: [admin]}]}}]}]
user-variable:
  refused: [{rules: [{preconditions: {all: [{key: '{{ request.userInfo.username }}'}]}}]}]
  accepted: [{rules: [{preconditions: {all: [{key: '{{ request.object.spec.serviceAccountName }}'}]}}]}]
any-kind:
  refused: [{rules: [{match: {any: [{resources: {kinds: ["*"]}}]}}]}]
  accepted: [{background: false, rules: [{match: {any: [{resources: {kinds: ["*"]}}]}}]}]
