# OpenShift and the Operator Lifecycle Manager
version: 1
kinds:
  - {group: operators.coreos.com, kind: Subscription, defines: [{project: "{spec.name}"}]}
  - {group: olm.operatorframework.io, kind: ClusterExtension, defines: [{project: "{spec.source.catalog.packageName}"}]}
platforms:
  - name: OpenShift
    files: [openshift-install, rosa create cluster, az aro create, "oc adm ", oc login]
    labels: [openshift.io/, route.openshift.io/, haproxy.router.openshift.io/, service.beta.openshift.io/, config.openshift.io/, machineconfiguration.openshift.io/]
    provides:
      - groups: openshift.io
        kinds: [APIServer, BuildConfig, ClusterResourceQuota, ClusterVersion, ConsoleLink, ConsoleNotification, DeploymentConfig, Group,
          ImageDigestMirrorSet, ImageStream, IngressController, KubeletConfig, MachineAutoscaler, MachineConfig, MachineConfigPool,
          MachineSet, OAuth, Project, Route, SecurityContextConstraints, Template]
      # Operators such as logging and GitOps have namespaces with this prefix too, which Git must create.
      - kind: Namespace
        names: [openshift, openshift-apiserver, openshift-authentication, openshift-config, openshift-config-managed, openshift-console,
          openshift-dns, openshift-etcd, openshift-image-registry, openshift-ingress, openshift-ingress-operator, openshift-machine-api,
          openshift-machine-config-operator, openshift-marketplace, openshift-monitoring, openshift-multus, openshift-operators,
          openshift-user-workload-monitoring]
      - {kind: ServiceAccount, namespace: openshift-monitoring, names: [prometheus-k8s, thanos-querier]}
      - {kind: Service, namespace: openshift-monitoring, names: [alertmanager-main, prometheus-k8s, thanos-querier]}
      - {kind: Secret, namespace: openshift-config, names: pull-secret}
      - {kind: networking.k8s.io/IngressClass, names: openshift-default}
      - {kind: scheduling.k8s.io/PriorityClass, names: openshift-user-critical}
      - kind: rbac.authorization.k8s.io/ClusterRole
        names: [alert-routing-edit, basic-user, cluster-debugger, cluster-monitoring-view, cluster-reader, cluster-status, monitoring-edit,
          monitoring-rules-edit, monitoring-rules-view, registry-editor, registry-viewer, self-provisioner, storage-admin, sudoer]
    bundles:
      - &olm {groups: operators.coreos.com, kinds: [CatalogSource, ClusterServiceVersion, InstallPlan, OperatorGroup, Subscription]}
      - {groups: monitoring.coreos.com, kinds: [Alertmanager, AlertmanagerConfig, PodMonitor, Probe, Prometheus, PrometheusRule, ServiceMonitor, ThanosRuler]}
      - {groups: snapshot.storage.k8s.io, kinds: [VolumeSnapshot, VolumeSnapshotClass, VolumeSnapshotContent]}
      - {groups: k8s.cni.cncf.io, kinds: NetworkAttachmentDefinition}
      - {groups: metal3.io, kinds: [BareMetalHost, Provisioning]}
      - {kind: ServiceAccount, namespace: "*", names: [builder, deployer]}
    addOns:
      - {groups: gateway.networking.k8s.io, kinds: [BackendTLSPolicy, GRPCRoute, Gateway, GatewayClass, HTTPRoute, ReferenceGrant]}
  - name: OLM
    files: [olm install, operator-lifecycle-manager/releases]
    bundles:
      - *olm
      - {kind: Namespace, names: [olm, operators]}
# The packages whose names do not suggest their groups.
installs:
  - {projects: [openshift-gitops-operator, argocd-operator], groups: argoproj.io}
  - {projects: openshift-pipelines-operator-rh, groups: tekton.dev}
  - {projects: serverless-operator, groups: knative.dev}
  - {projects: [servicemeshoperator, servicemeshoperator3], groups: [istio.io, maistra.io, sailoperator.io]}
  - {projects: amq-streams, groups: strimzi.io}
  - {projects: rhbk-operator, groups: keycloak.org}
