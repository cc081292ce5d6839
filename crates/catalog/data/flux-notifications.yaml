# Flux's Alerts, Providers and Receivers. Paths are in github.com/fluxcd/notification-controller.
version: 1
kinds:
  # internal/server/event_handlers.go
  - group: notification.toolkit.fluxcd.io
    kind: Alert
    unless: object.spec.suspend
    refers:
      - kind: notification.toolkit.fluxcd.io/Provider
        field: spec.providerRef
        effect: no notification is sent ("failed to read provider")
    mentions:
      - kind: &subjects
          - kustomize.toolkit.fluxcd.io/Kustomization
          - helm.toolkit.fluxcd.io/HelmRelease
          - image.toolkit.fluxcd.io/ImagePolicy
          - image.toolkit.fluxcd.io/ImageRepository
          - image.toolkit.fluxcd.io/ImageUpdateAutomation
          - source.extensions.fluxcd.io/ArtifactGenerator
          - source.toolkit.fluxcd.io/Bucket
          - source.toolkit.fluxcd.io/GitRepository
          - source.toolkit.fluxcd.io/HelmRepository
          - source.toolkit.fluxcd.io/OCIRepository
        field: spec.eventSources
    selects:
      - kind: *subjects
        field: spec.eventSources
        when: has(self.matchLabels) && self.?namespace.orValue(ns) != '*'
        namespaces: "*"
        among: target.kind == self.kind
        matches: &labelled >-
          target.metadata.namespace == self.?namespace.orValue(ns) && (self.name == '*' || self.name == target.metadata.name)
          && self.matchLabels.all(label, label.contains('.fluxcd.io/') || target.metadata.labels[label] == self.matchLabels[label])
        required: true
        effect: it sends no notification for this source
      # The root and its source may have no manifest.
      - kind: *subjects
        field: spec.eventSources
        when: self.?namespace.orValue(ns) != '*' && !has(self.matchLabels)
        namespaces: "*"
        among: target.kind == self.kind && (self.name == '*' || self.name == target.metadata.name)
        matches: >-
          target.metadata.namespace == self.?namespace.orValue(ns)
          || self.?namespace.orValue(ns) == 'flux-system' && self.name in ['*', 'flux-system'] && self.kind in ['GitRepository', 'Kustomization']
        required: true
        wildcard: true
        effect: a source covers only one namespace, by default that of the Alert, so this one sends no notification
  - group: notification.toolkit.fluxcd.io
    kind: Provider
    unless: object.spec.suspend
    refers:
      - {kind: Secret, field: spec.secretRef|certSecretRef, effect: no notification is sent ("failed to read secret")}
      - {kind: Secret, field: spec.proxySecretRef, keys: address, effect: no notification is sent}
      - kind: ServiceAccount
        field: spec.serviceAccountName
        when: object.spec.type in ['azuredevops', 'azureeventhub', 'googlepubsub']
        effect: no notification is sent
  # internal/server/receiver_handlers.go
  - group: notification.toolkit.fluxcd.io
    kind: Receiver
    unless: object.spec.suspend
    unhealthyUntilReconciled: true
    needs:
      - {kind: Secret, field: spec.secretRef, keys: token, effect: the webhook is not served ("unable to read token")}
    refers:
      - kind: *subjects
        field: spec.resources
        # helm-controller creates HelmCharts.
        unless: kind == 'HelmChart'
        unrestricted: true
        severity: warning
        effect: the webhook fails ("unable to read")
    selects:
      - kind: *subjects
        field: spec.resources
        when: self.name == '*' && has(self.matchLabels) && self.?namespace.orValue(ns) != '*'
        namespaces: "*"
        among: target.kind == self.kind
        matches: *labelled
        required: true
        effect: the webhook triggers nothing for this item ("resources found with matching labels")

controllers:
  - name: notification-controller
    refuses:
      # internal/server/event_handlers.go
      - name: namespace
        kind: &alert notification.toolkit.fluxcd.io/Alert
        flux: "*"
        field: spec.eventSources
        when: &pattern self.?namespace.orValue('').contains('*') || self.name != '*' && self.name.contains('*')
        problem: &literal has a `*` in a namespace or in part of a name, where it is not a wildcard
        effect: it sends no notification for this source
        help: &enumerate "list each namespace, and use whole names or `name: '*'` with `matchLabels`"
      - name: cross-namespace
        kind: *alert
        flux: "*"
        withFlag: no-cross-namespace-refs
        field: spec.eventSources
        when: &elsewhere "!(self.namespace in ['', '*', ns])"
        problem: &blocked refers to another namespace, but its controller has `--no-cross-namespace-refs`
        effect: these events are discarded ("cross-namespace references have been blocked")
        help: create an Alert and a Provider in that namespace
      - name: exclusions
        kind: *alert
        flux: "*"
        field: spec.exclusionList
        when: self.matches('^[\\^]?([.][*+][$]?)?$')
        problem: excludes every message
        effect: no notification is sent, even for a message in `inclusionList`
        help: "remove the pattern, or set `suspend: true`"

      # internal/notifier: the constructor of each type. The Secret's `address` replaces that of the spec.
      - name: address
        kind: &provider notification.toolkit.fluxcd.io/Provider
        flux: "*"
        field: spec.type
        secret: &secret spec.secretRef.name
        when: self != 'telegram' && object.spec.?address.orValue('') == '' && !('address' in target)
        problem: has no address
        effect: &unsent no notification is sent ("failed to initialize notifier")
        help: set `address`, or give the Secret in `secretRef` the key `address`
      - name: url
        kind: *provider
        flux: "*"
        field: spec.address
        secret: *secret
        when: >-
          object.spec.type in ['alertmanager', 'bitbucketserver', 'discord', 'generic', 'generic-hmac', 'googlechat', 'grafana', 'lark',
            'matrix', 'msteams', 'opsgenie', 'pagerduty', 'rocket', 'sentry', 'slack', 'webex', 'zulip']
          && !self.matches('^((?i)https?://|[$]|$)') && !('address' in target)
        problem: has an `address` that is not an HTTP URL
        effect: no notification is sent
        help: start it with `https://` or `http://`
      - name: repository
        kind: *provider
        flux: "*"
        field: spec.address
        secret: *secret
        when: >-
          self.matches('^https?://[^$]*$') && !('address' in target)
          && (object.spec.type.matches('^(github|gitea|bitbucket$)') && !self.matches('://[^/]+/+[^/]+/[^/]+$')
            || object.spec.type == 'azuredevops' && !self.matches('://[^/]+/*(/[^/]+){4}$')
            || object.spec.type == 'bitbucketserver' && !self.matches('/scm/[^/]+/[^/]+$'))
        problem: has an `address` that is not that of a repository
        effect: *unsent
        help: use the repository's clone URL, without a slash at the end
      - name: token
        kind: *provider
        flux: "*"
        field: spec.type
        secret: *secret
        when: >-
          !('token' in target)
          && (self in ['bitbucket', 'datadog', 'generic-hmac', 'matrix', 'opsgenie', 'telegram']
            || self.matches('^(gitea|gitlab|bitbucketserver)') && !('password' in target)
            || self.startsWith('github') && !target.exists(it, it in ['password', 'githubAppID', 'githubAppClientID'])
            || self == 'slack' && !('address' in target) && object.spec.address.endsWith('slack.com/api/chat.postMessage'))
        problem: has no token, which its type requires
        effect: no notification is sent
        help: name a Secret with the key `token` in `secretRef`
      - name: channel
        kind: *provider
        flux: "*"
        field: spec.type
        when: self in ['googlepubsub', 'matrix', 'nats', 'pagerduty', 'telegram', 'zulip'] && object.spec.?channel.orValue('') == ''
        problem: has no `channel`, which its type requires
        effect: no notification is sent
        help: set `channel` to the chat, room, topic, subject or routing key
      - name: topic
        kind: *provider
        flux: "*"
        field: spec.channel
        when: object.spec.type == 'zulip' && !self.matches('^$|[$]|^[^/]+/.')
        problem: has a `channel` without a topic
        effect: no notification is sent ("invalid Zulip channel format")
        help: write it as `channel/topic`
      - name: jwt
        kind: *provider
        flux: ">=2.10"
        field: spec.secretRef
        secret: *secret
        when: object.spec.type == 'azureeventhub' && 'token' in target
        problem: has a static `token` for Azure Event Hubs
        effect: &removed no notification is sent ("is no longer supported")
        help: use workload identity, or a connection string in the key `address`
      # internal/server/event_handlers.go
      - name: proxy
        kind: *provider
        flux: ">=2.10"
        field: spec.secretRef
        secret: *secret
        when: "'proxy' in target"
        problem: has a Secret with the key `proxy`
        effect: *removed
        help: move the value to the key `address` of a Secret in `proxySecretRef`
      - name: tls
        kind: *provider
        flux: ">=2.10"
        field: spec.secretRef
        secret: *secret
        when: >-
          object.spec.type in ['azuredevops', 'bitbucket', 'bitbucketserver', 'gitea', 'github', 'gitlab'] && !has(object.spec.certSecretRef)
          && target.exists(it, it in ['ca.crt', 'caFile', 'tls.crt', 'certFile', 'tls.key', 'keyFile'])
        problem: has certificates in the Secret of its `secretRef`
        effect: *removed
        help: name the Secret in `certSecretRef` too
      - name: certificate
        kind: *provider
        flux: "*"
        field: spec.certSecretRef
        secret: spec.certSecretRef.name
        when: >-
          ('tls.crt' in target || 'certFile' in target) != ('tls.key' in target || 'keyFile' in target)
          || !target.exists(it, it in ['ca.crt', 'caFile', 'tls.crt', 'certFile'])
        problem: has an incomplete Secret in `certSecretRef`
        effect: no notification is sent ("failed to get TLS config")
        help: give the Secret the key `ca.crt`, or both `tls.crt` and `tls.key`
      - name: identity
        kind: *provider
        flux: ">=2.6 <2.10"
        withoutGate: ObjectLevelWorkloadIdentity
        field: spec.serviceAccountName
        when: self != ''
        problem: has a `serviceAccountName`, which needs a feature gate
        effect: no notification is sent ("please enable the ObjectLevelWorkloadIdentity feature gate")
        help: start notification-controller with `--feature-gates=ObjectLevelWorkloadIdentity=true`

      # internal/server/receiver_handlers.go
      - name: namespace
        kind: &receiver notification.toolkit.fluxcd.io/Receiver
        flux: "*"
        field: spec.resources
        when: *pattern
        problem: *literal
        effect: the webhook triggers nothing for this item
        help: *enumerate
      - name: cross-namespace
        kind: *receiver
        flux: "*"
        withFlag: no-cross-namespace-refs
        field: spec.resources
        when: *elsewhere
        problem: *blocked
        effect: the webhook fails ("cross-namespace references are not allowed")
        help: create a Receiver in that namespace
      - name: labels
        kind: *receiver
        flux: "*"
        field: spec.resources
        when: self.name == '*' && !has(self.matchLabels)
        problem: has the name `*` without `matchLabels`
        effect: the webhook fails ("matchLabels field not set when using wildcard")
        help: add `matchLabels`, or name the object
      - name: no version
        kind: *receiver
        flux: "*"
        field: spec.resources
        when: >-
          self.?apiVersion.orValue('') == ''
          && !(self.kind in ['ArtifactGenerator', 'Bucket', 'GitRepository', 'HelmChart', 'HelmRepository', 'ImageRepository', 'OCIRepository'])
        problem: lists a resource without the `apiVersion` that its kind needs
        effect: the webhook fails ("apiVersion must be specified for kind")
        help: add the object's `apiVersion`; only sources have a default
      - name: removed version
        kind: *receiver
        flux: ">=2.7"
        field: spec.resources
        when: self.apiVersion.matches('toolkit.fluxcd.io/v[12]beta1$')
        problem: &unserved lists a resource with an `apiVersion` that Flux no longer serves
        effect: &unread the webhook fails ("unable to read")
        help: &current use the `apiVersion` of the object's manifest
      - name: removed version
        kind: *receiver
        flux: ">=2.8"
        field: spec.resources
        when: self.apiVersion.matches('^(helm|kustomize|source).toolkit.fluxcd.io/v[12]beta2$')
        problem: *unserved
        effect: *unread
        help: *current
      - name: removed version
        kind: *receiver
        flux: ">=2.9"
        field: spec.resources
        when: self.apiVersion == 'image.toolkit.fluxcd.io/v1beta2'
        problem: *unserved
        effect: *unread
        help: *current
      # The controller compares `events` with a header, whose values have another form at each host.
      - name: events
        kind: *receiver
        flux: "*"
        field: spec.type
        when: >-
          size(object.spec.events) > 0
          && !object.spec.events.exists(it, it.contains('$') || it.matches({'github': '^[[:word:]]+$', 'gitlab': '(?i) hook$', 'bitbucket': ':'}[self]))
        problem: lists no event that its type sends
        effect: the webhook rejects every request
        help: use `push` for GitHub, `Push Hook` for GitLab, or `repo:refs_changed` for Bitbucket Server
      - name: gcr
        kind: *receiver
        flux: ">=2.9"
        field: spec.secretRef
        secret: *secret
        when: object.spec.type == 'gcr' && !('email' in target && 'audience' in target)
        problem: has a Secret without `email` or `audience`, which the type `gcr` requires
        effect: the webhook rejects every request ("invalid secret data")
        help: add the service account and the audience of the Pub/Sub subscription to the Secret
