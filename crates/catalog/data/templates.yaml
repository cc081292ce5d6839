# The strings that controllers execute as Go templates
version: 1
kinds:
  # image-automation-controller: internal/source/source.go and internal/update/result.go
  - group: image.toolkit.fluxcd.io
    kind: ImageUpdateAutomation
    goTemplates:
      - field: &message spec.git.commit.messageTemplate
        when: object.apiVersion.endsWith('/v1')
        data: [.AutomationObject,
          .Changed.Changes.*.NewValue, .Changed.Changes.*.OldValue, .Changed.Changes.*.Setter,
          .Changed.FileChanges.*.*.*.NewValue, .Changed.FileChanges.*.*.*.OldValue, .Changed.FileChanges.*.*.*.Setter,
          .Changed.Objects.*.*.NewValue, .Changed.Objects.*.*.OldValue, .Changed.Objects.*.*.Setter, .Values]
        effect: &uncommitted the automation fails at the next update, and commits nothing
      - field: *message
        when: "!object.apiVersion.endsWith('/v1')"
        data: [.AutomationObject,
          .Changed.Changes.*.NewValue, .Changed.Changes.*.OldValue, .Changed.Changes.*.Setter,
          .Changed.FileChanges.*.*.*.NewValue, .Changed.FileChanges.*.*.*.OldValue, .Changed.FileChanges.*.*.*.Setter,
          .Changed.ImageResult, .Changed.Objects.*.*.NewValue, .Changed.Objects.*.*.OldValue, .Changed.Objects.*.*.Setter,
          .Updated.Files, .Updated.Images, .Updated.Objects, .Values]
        effect: *uncommitted
  - group: external-secrets.io
    kind: [ClusterExternalSecret, ExternalSecret, PushSecret]
    goTemplates:
      - field: [spec.target.template.data.*, spec.externalSecretSpec.target.template.data.*, spec.template.data.*]
        effect: the secret is not written ("unable to parse template")
  # Prometheus: model/rulefmt/rulefmt.go. VictoriaMetrics reads these objects too, and adds the variables after `value`.
  - group: monitoring.coreos.com
    kind: PrometheusRule
    goTemplates:
      - field: spec.groups.rules.annotations|labels.*
        variables: &variables [externalLabels, externalURL, labels, value, activeAt, alertID, expr, for, groupID, interval, isPartial, type]
        dialects: [Prometheus, VictoriaMetrics]
        effect: &rejected the operator rejects the object with all its rules
  - group: operator.victoriametrics.com
    kind: VMRule
    goTemplates:
      - {field: spec.groups.rules.annotations|labels.*, variables: *variables, dialects: VictoriaMetrics, effect: *rejected}
