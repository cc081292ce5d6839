# VictoriaMetrics operator
version: 1
kinds:
  - {group: operator.victoriametrics.com, kind: [VLCluster, VLSingle, VLogs, VMCluster, VMSingle], data: true}
  - {group: operator.victoriametrics.com, kind: VMAgent, creates: [{kind: Service, name: "vmagent-{metadata.name}"}]}
  - {group: operator.victoriametrics.com, kind: VMAlert, creates: [{kind: Service, name: "vmalert-{metadata.name}"}]}
  - {group: operator.victoriametrics.com, kind: VMAlertmanager, creates: [{kind: Service, name: "vmalertmanager-{metadata.name}"}]}
  - {group: operator.victoriametrics.com, kind: VMAuth, creates: [{kind: Service, name: "vmauth-{metadata.name}"}]}
  - {group: operator.victoriametrics.com, kind: VMSingle, creates: [{kind: Service, name: "vmsingle-{metadata.name}"}]}
  - {group: operator.victoriametrics.com, kind: VLSingle, creates: [{kind: Service, name: "vlsingle-{metadata.name}"}]}
  - group: operator.victoriametrics.com
    kind: VMCluster
    creates:
      - {kind: Service, name: ["vminsert-{metadata.name}", "vmselect-{metadata.name}", "vmstorage-{metadata.name}"]}
  - {group: operator.victoriametrics.com, kind: VMAgent, pods: {scrapes: true}}
installs:
  - {projects: victoria-metrics, groups: victoriametrics.com}
controllers:
  - {name: VictoriaMetrics operator, images: victoriametrics/operator, charts: [victoria-metrics-k8s-stack, victoria-metrics-operator]}
