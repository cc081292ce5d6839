# Talos Linux
version: 1
kinds:
  - {group: talos.dev, kind: ServiceAccount, complete: true, creates: [{kind: Secret}]}
platforms:
  - name: Talos
    files: [talosctl, talhelper, talosVersion, talos_machine_configuration, factory.talos.dev, siderolabs/installer]
    bundles:
      - {kind: ServiceAccount, namespace: kube-system, names: [coredns, kube-proxy]}
  # Talos installs the CRD only if this feature is on.
  - name: Talos API access
    files: kubernetesTalosAPIAccess
    provides:
      - {groups: talos.dev, kinds: ServiceAccount}
      - {kind: Service, namespace: default, names: talos}
