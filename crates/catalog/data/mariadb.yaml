# MariaDB operator
version: 1
kinds:
  - {group: k8s.mariadb.com, kind: [Database, MariaDB], data: true}
  - {group: k8s.mariadb.com, kind: [Database, Grant, User], finalizer: true}
  - {group: mariadb.mmontes.io, kind: [Database, MariaDB], data: true}
