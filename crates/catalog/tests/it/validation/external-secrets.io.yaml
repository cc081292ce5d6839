# Each example is a `spec`. `KIND` and `NAME` replace the defaults, and `OLD` is the `spec` before an update.
no-data:
  refused:
    - {data: []}
    - {KIND: ClusterExternalSecret, externalSecretSpec: {}}
  accepted:
    - {data: [{secretKey: a}]}
    - {KIND: ClusterExternalSecret, externalSecretSpec: {dataFrom: [{find: {}}]}}
deletion-policy:
  refused:
    - {target: {deletionPolicy: Delete, creationPolicy: Merge}}
    - {target: {deletionPolicy: Merge, creationPolicy: None}}
  accepted:
    - {target: {deletionPolicy: Delete}}
    - {target: {deletionPolicy: Merge, creationPolicy: Merge}}
data-source:
  refused:
    - {dataFrom: [{extract: {}, find: {}}]}
    - {dataFrom: [{rewrite: [{}]}]}
    - {dataFrom: [{find: {}, sourceRef: {generatorRef: {}}}]}
  accepted:
    - {dataFrom: [{extract: {}, sourceRef: {storeRef: {}}}]}
    - {dataFrom: [{sourceRef: {generatorRef: {}}}]}
duplicate-key:
  refused: [{data: [{secretKey: a}, {secretKey: a}]}]
  accepted:
    - {data: [{secretKey: a}, {secretKey: b}]}
    - {data: [{secretKey: a}, {secretKey: a}], target: {deletionPolicy: Delete}}
unfetched-key:
  refused:
    - {data: [{secretKey: user}], target: {template: {data: {url: '{{ .user }}:{{ .password }}'}}}}
    - {data: [{secretKey: user}], target: {template: {data: {url: '{"port": {{ $.port | default 1 }}}'}}}}
    - {dataFrom: [{extract: {}, rewrite: [{regexp: {source: (.*), target: db_$1}}]}], target: {template: {data: {url: '{{ .user }}'}}}}
  accepted:
    - {data: [{secretKey: user}], target: {template: {data: {url: '{{ (.user | fromJson).name }}'}}}}
    - {data: [{secretKey: user}], target: {template: {data: {url: '{{ with .user | fromJson }}{{ .name }}{{ end }}'}}}}
    - {data: [{secretKey: user}], target: {template: {data: {url: '{{ if hasKey . "port" }}{{ .port }}{{ end }}'}}}}
    - {data: [{secretKey: user}], target: {template: {data: {url: '{{ `{{ .other }}` }}'}}}}
    - {data: [{secretKey: user}], target: {template: {data: {url: '{{ range $k, $v := . }}{{ $v }}{{ end }}'}}}}
    - {dataFrom: [{extract: {}, rewrite: [{regexp: {source: (.*), target: db_$1}}]}], target: {template: {data: {url: '{{ .db_user }}'}}}}
    - {dataFrom: [{extract: {}}], target: {template: {data: {url: '{{ .any }}'}}}}
