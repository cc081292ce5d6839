# What Kyverno refuses. Paths are in github.com/kyverno/kyverno.
version: 1
kinds:
  # api/kyverno/v1/spec_types.go and rule_types.go, pkg/validation/policy/validate.go, and pkg/policy/validate/validate.go
  - group: kyverno.io
    kind: [ClusterPolicy, Policy]
    validation:
      controller: Kyverno
      effect: &denied Kyverno's webhook denies the request, so the object is not applied
      refuses:
        - name: duplicate-rule
          field: spec.rules.name
          each: duplicate
          problem: occurs twice ("Duplicate rule name")
          help: rename one of the rules
        - name: rule-type
          field: spec.rules
          when: size(['generate', 'mutate', 'validate', 'verifyImages'].filter(it, it in self && size(self[it]) > 0)) != 1
          problem: does not have exactly one of `validate`, `mutate`, `generate` and `verifyImages`
          help: write one rule for each of them
        - name: validation-type
          field: spec.rules.validate
          when: >-
            size(['anyPattern', 'cel', 'deny', 'foreach', 'pattern', 'podSecurity'].filter(it, it in self)) > 1
            || has(self.message) && self.all(it, it in ['failureAction', 'message'])
          problem: does not have exactly one check, such as `pattern` or `deny`
          help: write one rule for each check
        - name: mixed-filters
          field: spec.rules.match|exclude
          when: size(['all', 'any', 'resources'].filter(it, it in self && size(self[it]) > 0)) > 1
          problem: has more than one of `any`, `all` and `resources`
          help: move all filters into `any` or into `all`
        - name: excludes-its-match
          field: spec.rules
          when: self.match.any.exists(it, it in self.exclude.any)
          problem: excludes a filter that it matches ("Rule is matching an empty set")
          help: narrow the filter under `exclude`
        - name: namespace-filter
          field: spec.rules.match|exclude.**.resources
          when: kind == 'Policy' && has(self.namespaces)
          problem: filters namespaces in a namespaced policy
          help: remove `namespaces`, or use a ClusterPolicy
        - name: no-targets
          field: spec.rules.mutate
          when: size(self) > 0 && !has(self.targets) && (self.mutateExistingOnPolicyUpdate || object.spec.mutateExistingOnPolicyUpdate)
          versions: ">=1.10"
          chartVersions: ">=3"
          problem: has no `targets` for `mutateExistingOnPolicyUpdate`
          help: add `targets`, or remove that setting
        - name: webhook-timeout
          field: [spec.webhookTimeoutSeconds, spec.webhookConfiguration.timeoutSeconds]
          when: self < 1 || self > 30
          problem: is not between 1 and 30
          help: use at most 30 seconds
        - name: never-runs
          field: spec.admission
          when: "!self && object.spec.background == false"
          problem: is off, and so is `background`
          help: switch one of them on, or remove the policy
      refusesUpdates:
        # pkg/validation/policy/generate.go. If a rule generates another object as well, the webhook only warns.
        - name: generate-rule-changes
          field: spec.rules
          when: >-
            has(self.generate.name) && oldObject.spec.rules.exists(old, old.name == self.name && has(old.generate)
            && (old.?exclude != self.?exclude || old.?preconditions != self.?preconditions || old.generate.synchronize && old.match != self.match))
            && oldObject.spec.rules.all(old, !has(old.generate) || object.spec.rules.exists(rule,
            ['apiVersion', 'clone', 'cloneList', 'kind', 'name', 'namespace'].all(it, rule.generate[?it] == old.generate[?it])))
          versions: ">=1.14"
          chartVersions: ">=3.4"
          problem: changes what triggers a `generate` rule, which is immutable
          help: create the policy under another name; `orphanDownstreamOnPolicyDelete` keeps what the old one generated

  # pkg/validation/policy/background.go. A background scan has no request.
  - group: kyverno.io
    kind: [ClusterPolicy, Policy]
    unless: object.spec.background == false
    validation:
      effect: *denied
      refuses:
        - name: user-filter
          field: [spec.rules.match|exclude, spec.rules.match|exclude.any|all]
          when: has(self.subjects) || has(self.roles) || has(self.clusterRoles)
          problem: filters by user, which background scans cannot
          help: &foreground "set `spec.background: false`"
        - name: user-variable
          field: spec.rules.preconditions|validate.**
          when: >-
            type(self) == string && ['{{', '{{ '].exists(start, self.startsWith(start)
            && ['request.userInfo', 'request.roles', 'request.clusterRoles', 'serviceAccountName'].exists(name, self.startsWith(start + name)))
            && !object.spec.rules.exists(rule, has(rule.?mutate.targets))
          problem: reads the requesting user, which background scans cannot
          help: *foreground
        - name: any-kind
          field: spec.rules.match.**.resources.kinds
          when: self == '*'
          problem: matches all kinds, which background scans cannot
          help: *foreground
