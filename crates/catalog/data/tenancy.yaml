# Operators that create a namespace for each tenant or project
version: 1
kinds:
  - {group: hnc.x-k8s.io, kind: SubnamespaceAnchor, creates: [{kind: Namespace}]}
  - {group: kargo.akuity.io, kind: Project, creates: [{kind: Namespace}]}
  - {group: kubeflow.org, kind: Profile, creates: [{kind: Namespace}]}
  - {group: security.giantswarm.io, kind: Organization, creates: [{kind: Namespace, name: "org-{metadata.name}"}]}
  # These provision tenants with bindings and defaults.
  - {group: capsule.clastix.io, kind: "*", generates: "true"}
  - {group: hnc.x-k8s.io, kind: "*", generates: "true"}
  - {group: rbacmanager.reactiveops.io, kind: "*", generates: "true"}
  - {group: redhatcop.redhat.io, kind: "*", generates: "true"}
