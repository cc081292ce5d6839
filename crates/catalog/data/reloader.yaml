# Stakater Reloader: internal/pkg/cmd/reloader.go, `ShouldReload` in pkg/common/common.go, and the chart's deployment.yaml
version: 1
controllers:
  - name: Reloader
    images: [reloader, reloader-enterprise, stakater-reloader]
    charts: reloader
    listFlags: [namespace-selector, namespaces, namespaces-to-ignore, resource-label-selector, resources-to-ignore]
    options:
      namespaces: {from: [flags.namespaces, env.KUBERNETES_NAMESPACE, values.reloader.namespaces]}
      global: {from: values.reloader.watchGlobally, default: "true"}
      ignoredNamespaces: {from: [flags.namespaces-to-ignore, values.reloader.ignoreNamespaces]}
      namespaceSelector: {from: [flags.namespace-selector, values.reloader.namespaceSelector]}
      selector: {from: [flags.resource-label-selector, values.reloader.resourceLabelSelector]}
      rollouts: {from: [flags.is-argo-rollouts, values.reloader.isArgoRollouts]}
      all: {from: [flags.auto-reload-all, values.reloader.autoReloadAll]}
      auto: {from: [flags.auto-annotation, values.reloader.custom_annotations.auto], default: reloader.stakater.com/auto}
      autoConfigMap: {from: [flags.configmap-auto-annotation, values.reloader.custom_annotations.configmap_auto], default: configmap.reloader.stakater.com/auto}
      autoSecret: {from: [flags.secret-auto-annotation, values.reloader.custom_annotations.secret_auto], default: secret.reloader.stakater.com/auto}
      listConfigMap: {from: [flags.configmap-annotation, values.reloader.custom_annotations.configmap], default: configmap.reloader.stakater.com/reload}
      listSecret: {from: [flags.secret-annotation, values.reloader.custom_annotations.secret], default: secret.reloader.stakater.com/reload}
      search: {from: [flags.auto-search-annotation, values.reloader.custom_annotations.search], default: reloader.stakater.com/search}
      match: {from: [flags.search-match-annotation, values.reloader.custom_annotations.match], default: reloader.stakater.com/match}
      ignore: {from: [flags.ignore-annotation, values.reloader.custom_annotations.ignore], default: reloader.stakater.com/ignore}
    reloads:
      # The annotations of the pod template count only if the workload has none for this kind. `[x].exists(name, …)` binds a name.
      when: >-
        [[self.options.auto, self.options['auto' + target.kind]]].exists(auto,
          [self.options['list' + target.kind]].exists(listed,
            [object.metadata.?annotations.orValue(null) != null && (auto + [listed, self.options.search]).exists(it, it in object.metadata.annotations)
              ? object.metadata.annotations : target.podAnnotations].exists(own,
              own[listed].split(',').exists(pattern, target.name.matches('^' + pattern.trim() + '$'))
              || target.isUsed && (
                auto.exists(it, own[it] in ['1', 't', 'T', 'true', 'True', 'TRUE'])
                || self.options.all == 'true' && auto.all(it, !(it in own) || own[it] == '')
                || own[self.options.search] == 'true' && target.annotations[self.options.match] == 'true'))))
      help: 'give the workload the annotation `reloader.stakater.com/auto: "true"`, unless `--auto-annotation` renames it'
      skips:
        # The chart adds the namespace of its release to the list.
        - when: >-
            (self.options.namespaces != '' || self.options.global == 'false') && !(has(self.values) && ns == target['namespace'])
            && !self.options.namespaces.split(',').exists(it, it.trim() == target['namespace'])
          because: watches only other namespaces
          help: "set `reloader.watchGlobally: true`, or remove `KUBERNETES_NAMESPACE` and `--namespaces`"
        - when: self.options.namespaces == '' && self.options.global != 'false' && target['namespace'] in self.options.ignoredNamespaces.split(',')
          because: ignores this namespace
          help: remove it from `reloader.ignoreNamespaces` or `--namespaces-to-ignore`
        # `key:value` and `key=*` are older forms, and the chart quotes the selector.
        - when: self.options.namespaceSelector != '' && self.options.namespaces == '' && self.options.global != 'false'
          unlessNamespaceLabels: >-
            [self.options.namespaceSelector.replace('"', '').replace(':', '=').replace('=*', '')]
          because: does not select this namespace
          help: give the Namespace the labels of `reloader.namespaceSelector` or `--namespace-selector`
        - when: self.options.selector != ''
          unlessLabels: >-
            [self.options.selector.replace('"', '').replace(':', '=').replace('=*', '')]
          because: does not select the changed object
          help: give that the labels of `reloader.resourceLabelSelector` or `--resource-label-selector`
        - when: self.flags['resources-to-ignore'].lowerAscii().contains(target.kind.lowerAscii()) || self.values.reloader['ignore' + target.kind + 's']
          because: ignores this kind
          help: remove `reloader.ignoreConfigMaps`, `reloader.ignoreSecrets` or `--resources-to-ignore`
        - when: self.flags['webhook-url'] != ''
          because: only calls a webhook
          help: remove `--webhook-url`
        - when: kind == 'Rollout' && self.options.rollouts != 'true'
          because: does not watch Rollouts
          help: "set `reloader.isArgoRollouts: true`"
        - when: target.annotations[self.options.ignore] == 'true'
          because: ignores the changed object, because of its annotation
          help: remove `reloader.stakater.com/ignore`
        - when: object.metadata.annotations[target.kind.lowerAscii() + 's.exclude.reloader.stakater.com/reload'].split(',').exists(it, it.trim() == target.name)
          because: skips the changed object, because the workload excludes it
          help: remove its name from the workload's `exclude` annotation
