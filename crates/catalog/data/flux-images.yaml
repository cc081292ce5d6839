# Flux's image automation. The filters and ranges of policies are evaluated in the `lint` crate.
version: 1
kinds:
  # image-reflector-controller: internal/registry/options.go
  - group: image.toolkit.fluxcd.io
    kind: ImageRepository
    unhealthyUntilReconciled: true
    needs:
      - {kind: Secret, field: spec.secretRef, unless: &cloud "object.spec.provider in ['aws', 'azure', 'gcp']"}
      - {kind: Secret, field: spec.certSecretRef}
      - {kind: Secret, field: spec.proxySecretRef, keys: address}
      - {kind: ServiceAccount, field: spec.serviceAccountName}
    mentions:
      - {kind: Secret, field: spec.secretRef, when: *cloud}
    allows: {selectors: spec.accessFrom.namespaceSelectors}
  - group: image.toolkit.fluxcd.io
    kind: ImagePolicy
    unless: object.spec.suspend
    refers:
      - {kind: image.toolkit.fluxcd.io/ImageRepository, field: spec.imageRepositoryRef, effect: the policy selects no image}
  # image-automation-controller: internal/source/git.go
  - group: image.toolkit.fluxcd.io
    kind: ImageUpdateAutomation
    unless: object.spec.suspend
    refers:
      - kind: source.toolkit.fluxcd.io/GitRepository
        field: spec.sourceRef
        effect: no image is updated
        fails:
          - when: >-
              !has(object.spec.git.checkout) && object.spec.git.?push.?branch.orValue('') == ''
              && target.spec.?ref.?branch.orValue('') == ''
            because: has no `ref.branch` to push to
            effect: &no-branch no image is updated ("push spec not provided, and cannot be inferred")
            help: set `git.push.branch`
      - kind: Secret
        field: spec.git.commit.signingKey.secretRef
        unless: &ssh object.spec.git.commit.signingKey.type == 'ssh'
        keys: git.asc
        effect: no commit can be signed
      - {kind: Secret, field: spec.git.commit.signingKey.secretRef, when: *ssh, keys: identity, effect: no commit can be signed}

controllers:
  - name: image-reflector-controller
    refuses:
      # internal/registry/helper.go
      - name: tag
        kind: &repository image.toolkit.fluxcd.io/ImageRepository
        flux: "*"
        field: spec.image
        when: self.matches(':[[:word:].-]+$')
        problem: has a tag or digest in its `image`
        effect: it stalls, and so do its policies ("should not include a tag")
        help: remove the tag; the ImagePolicy selects it
      - name: exclusions
        kind: *repository
        flux: "*"
        field: spec.exclusionList
        when: self.matches('^[\\^]?([.][*+][$]?)?$')
        problem: excludes every tag
        effect: its policies select no image ("no tags in database")
        help: remove the pattern, or make it more specific
      # internal/registry/options.go
      - name: provider
        kind: *repository
        flux: ">=2.6"
        field: spec.secretRef
        when: *cloud
        problem: ignores its `secretRef`, because it has a `provider`
        effect: the controller logs in with its cloud identity instead
        help: remove one of the two fields
      - name: login
        kind: *repository
        flux: "*"
        field: spec.secretRef
        secret: spec.secretRef.name
        when: "object.spec.?provider.orValue('generic') == 'generic' && !target.exists(it, it in ['.dockerconfigjson', '.dockercfg'])"
        problem: has a Secret without `.dockerconfigjson`
        effect: the controller does not log in, so it cannot scan a private image
        help: create the Secret with `kubectl create secret docker-registry`
      - name: certificate
        kind: *repository
        flux: "*"
        field: spec.certSecretRef
        secret: spec.certSecretRef.name
        when: >-
          ('tls.crt' in target || 'certFile' in target) != ('tls.key' in target || 'keyFile' in target)
          || !target.exists(it, it in ['ca.crt', 'caFile', 'tls.crt', 'certFile'])
        problem: has an incomplete Secret in `certSecretRef`
        effect: the image is not scanned
        help: give the Secret the key `ca.crt`, or both `tls.crt` and `tls.key`
      # internal/controller/imagerepository_controller.go
      - name: identity
        kind: *repository
        flux: ">=2.6 <2.10"
        withoutGate: ObjectLevelWorkloadIdentity
        field: spec.serviceAccountName
        when: *cloud
        problem: has a `serviceAccountName` for its provider, which needs a feature gate
        effect: it stalls, and so do its policies ("FeatureGateDisabled")
        help: start image-reflector-controller with `--feature-gates=ObjectLevelWorkloadIdentity=true`

      # internal/policy/factory.go
      - name: no order
        kind: &policy image.toolkit.fluxcd.io/ImagePolicy
        flux: "*"
        field: spec.policy
        when: self.all(it, self[it] == null)
        problem: has an empty `policy`
        effect: the policy stalls ("given ImagePolicyChoice object is invalid")
        help: "set `semver`, `alphabetical` or `numerical`, as in `numerical: {order: asc}`"
      - name: several orders
        kind: *policy
        flux: "*"
        field: spec.policy
        when: size(['semver', 'alphabetical', 'numerical'].filter(it, it in self && self[it] != null)) > 1
        problem: has more than one order in its `policy`
        effect: only the first of `semver`, `alphabetical` and `numerical` counts
        help: remove the others; a patch must set them to `null`
      # internal/controller/imagepolicy_controller.go
      - name: cross-namespace
        kind: *policy
        flux: "*"
        withFlag: no-cross-namespace-refs
        field: spec.imageRepositoryRef
        when: &elsewhere "!(self.namespace in ['', ns])"
        problem: &blocked refers to another namespace, but its controller has `--no-cross-namespace-refs`
        effect: the policy selects no image ("cross-namespace references have been blocked")
        help: create the ImageRepository in the policy's namespace

  - name: image-automation-controller
    images: fluxcd/image-automation-controller
    # internal/source/source.go
    refuses:
      - name: outdated
        kind: &automation image.toolkit.fluxcd.io/ImageUpdateAutomation
        flux: ">=2.7"
        versions: ">=1.0"
        field: &message spec.git.commit.messageTemplate
        when: "self.matches('[{][{]([^}*]*[[:space:]($])?[.](Updated|Changed[.]ImageResult)[^[:word:]]')"
        effect: "`.Updated` and `.Changed.ImageResult` are removed, so the automation stalls at the next update"
        help: use `.Changed.Changes`, whose items have `OldValue` and `NewValue`
      - name: premature
        kind: *automation
        flux: "<2.3"
        field: *message
        when: "self.matches('[{][{]([^}*]*[[:space:]($])?[.]Changed[^[:word:]]')"
        problem: reads `.Changed` in its commit message, which needs Flux 2.3
        effect: the automation fails at the next update ("failed to run template from spec")
        help: use `.Updated`, or upgrade Flux
      # The template has only the repeatable functions of Sprig, and none of Helm's.
      - name: function
        kind: *automation
        flux: "*"
        field: *message
        when: >-
          self.matches('[{][{](([^}*"`]|"[^"]*")*[[:space:](|])?'
            + '(now|date|dateInZone|dateModify|htmlDate|env|expandenv|uuidv4|rand(Alpha|AlphaNum|Ascii|Numeric)|toYaml|include|tpl|required)'
            + '[[:space:]|)}]')
        problem: calls a function that commit messages do not have
        effect: the automation fails at the next update ("unable to create commit message template from spec")
        help: remove the functions for dates, random values and the environment, and those of Helm
      - name: git
        kind: *automation
        flux: "*"
        field: spec.sourceRef
        when: object.spec.?git.orValue(null) == null
        problem: has no `git`
        effect: the automation stalls ("necessitates field .spec.git")
        help: set at least `git.commit.author.email`
      - name: cross-namespace
        kind: *automation
        flux: "*"
        withFlag: no-cross-namespace-refs
        field: spec.sourceRef
        when: *elsewhere
        problem: *blocked
        effect: the automation stalls ("cross-namespace references have been blocked")
        help: create a GitRepository in the automation's namespace
      - name: branch
        kind: *automation
        flux: "*"
        field: spec.git.checkout
        when: self.ref.?branch.orValue('') == '' && object.spec.git.?push.?branch.orValue('') == ''
        problem: has no branch to push to
        effect: *no-branch
        help: set `git.push.branch` or `git.checkout.ref.branch`
      - name: refspec
        kind: *automation
        flux: "*"
        field: spec.git.push.refspec
        when: self != '' && !self.contains('${') && !self.matches('^[^:]*:[^:]+$')
        problem: has a `refspec` that is not `source:destination`
        effect: the push fails ("malformed refspec")
        help: write it as in `refs/heads/main:refs/heads/updates`
      # internal/controller/imageupdateautomation_controller.go
      - name: selector
        kind: *automation
        flux: "*"
        field: spec.policySelector.matchExpressions
        when: "!(self.operator in (size(self.?values.orValue([])) > 0 ? ['In', 'NotIn'] : ['Exists', 'DoesNotExist']))"
        problem: has an invalid `policySelector`
        effect: the automation stalls ("InvalidPolicySelector")
        help: use `In` or `NotIn` with `values`, or `Exists` or `DoesNotExist` without
