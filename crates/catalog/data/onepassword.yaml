# 1Password Connect operator
version: 1
kinds:
  - group: onepassword.com
    kind: OnePasswordItem
    writes: "*"
    deletesCreated: true
    creates:
      - {kind: Secret}
installs:
  - {projects: [connect, 1password], groups: onepassword.com}
