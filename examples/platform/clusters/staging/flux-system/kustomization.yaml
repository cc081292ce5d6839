# `flux bootstrap` also writes gotk-components.yaml, the manifests of Flux
# itself. It is omitted here because fluxlint assumes that Flux is installed.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - gotk-sync.yaml
