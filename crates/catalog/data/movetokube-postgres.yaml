# The external PostgreSQL operator of movetokube
version: 1
kinds:
  - {group: db.movetokube.com, kind: Postgres, data: true}
  - group: db.movetokube.com
    kind: PostgresUser
    creates:
      # A flag of the operator selects one of the two names.
      - {kind: Secret, name: ["{spec.secretName}-{metadata.name}", "{spec.secretName}"]}
    refers:
      - {kind: db.movetokube.com/Postgres, field: spec.database, effect: the role and its Secret are not created}
