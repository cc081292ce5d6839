# What the Prometheus operator refuses. Paths are in github.com/prometheus-operator/prometheus-operator.
version: 1
kinds:
  # pkg/operator/rules.go, which calls model/rulefmt/rulefmt.go of Prometheus
  - group: monitoring.coreos.com
    kind: PrometheusRule
    validation:
      controller: Prometheus operator
      replacedBy: [VictoriaMetrics operator]
      effect: the operator rejects the object with all its rules
      refuses:
        - name: duplicate-group
          field: spec.groups.name
          each: duplicate
          problem: occurs twice
          help: rename or merge the groups
        - name: rule-type
          field: spec.groups.rules
          when: >-
            has(self.alert) ? has(self.record)
            : !has(self.record) || size(self.annotations) > 0 || ['for', 'keep_firing_for'].exists(it, !self[it].startsWith('0'))
          problem: is neither a valid alert nor a valid recording rule
          help: set one of `alert` and `record`; only an alert can have `for`, `keep_firing_for` and `annotations`

  # pkg/prometheus/resource_selector.go and pkg/prometheus/validation/validator.go
  - group: monitoring.coreos.com
    kind: [ServiceMonitor, PodMonitor, Probe, ScrapeConfig]
    validation:
      controller: Prometheus operator
      replacedBy: [VictoriaMetrics operator]
      effect: the operator skips the whole object, so its targets are not scraped
      refuses:
        - name: scrape-timeout
          field: [spec, spec.endpoints|podMetricsEndpoints]
          when: >-
            has(self.scrapeTimeout) && ['interval', 'scrapeInterval'].exists(it, it in self
            && !['d', 'w', 'y'].exists(unit, (self[it] + self.scrapeTimeout).contains(unit)) && duration(self.scrapeTimeout) > duration(self[it]))
          problem: has a `scrapeTimeout` above its interval
          help: shorten the timeout, or lengthen the interval
        - name: no-target-label
          field: &relabelings [spec.endpoints|podMetricsEndpoints.relabelings|metricRelabelings, spec.relabelings|metricRelabelings]
          when: >-
            !has(self.targetLabel) && !has(self.target_label)
            && self.?action.orValue('replace').lowerAscii() in ['dropequal', 'hashmod', 'keepequal', 'lowercase', 'replace', 'uppercase']
          problem: has no `targetLabel`, which its action requires
          help: set `targetLabel`, or another `action` than the default `replace`
        - name: no-modulus
          field: *relabelings
          when: self.action in ['hashmod', 'HashMod'] && self.?modulus.orValue(0) == 0
          problem: has no `modulus`
          help: set it to the number of shards
        - name: label-filter
          field: *relabelings
          when: self.action.lowerAscii() in ['labeldrop', 'labelkeep'] && (has(self.sourceLabels) || has(self.targetLabel))
          problem: has fields that `labeldrop` and `labelkeep` do not allow
          help: match the names of the labels with `regex` only

  # pkg/alertmanager/validation/v1alpha1/validation.go
  - group: monitoring.coreos.com
    kind: AlertmanagerConfig
    validation:
      controller: Prometheus operator
      replacedBy: [VictoriaMetrics operator]
      effect: the operator rejects the whole object, so its receivers get no alerts
      refuses:
        - name: duplicate-receiver
          field: spec.receivers.name
          each: duplicate
          problem: occurs twice
          help: rename or merge the receivers
        - name: no-receiver
          field: spec.route
          when: "!has(self.receiver)"
          problem: has no `receiver`
          help: name a receiver; one that is called `null` needs quotes
        - name: unknown-receiver
          field: spec.route.**.receiver
          when: "!object.spec.?receivers.orValue([]).exists(it, it.name == self)"
          problem: names no item of `receivers`
          help: correct the name, or add the receiver
        - name: unknown-interval
          field: spec.route.**.muteTimeIntervals|activeTimeIntervals
          when: "!['muteTimeIntervals', 'timeIntervals'].exists(part, object.spec[?part].orValue([]).exists(it, it.name == self))"
          problem: names no time interval of the object
          help: correct the name, or add the interval
        - name: webhook-address
          field: spec.receivers.webhookConfigs
          when: "!has(self.url) && !has(self.urlSecret)"
          problem: has no address
          help: set `url` or `urlSecret`
        - name: mail-port
          field: spec.receivers.emailConfigs.smarthost
          when: "!self.contains(':')"
          problem: has no port
          help: write it as `host:587`
