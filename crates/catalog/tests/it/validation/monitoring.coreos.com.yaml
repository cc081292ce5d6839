# Each example is a `spec`. `KIND` and `NAME` replace the defaults, and `OLD` is the `spec` before an update.
duplicate-group:
  refused: [{groups: [{name: a}, {name: a}]}]
  accepted: [{groups: [{name: a}, {name: b}]}]
rule-type:
  refused:
    - {groups: [{name: a, rules: [{expr: up}]}]}
    - {groups: [{name: a, rules: [{alert: a, record: b}]}]}
    - {groups: [{name: a, rules: [{record: a, for: 5m}]}]}
    - {groups: [{name: a, rules: [{record: a, annotations: {a: b}}]}]}
  accepted:
    - {groups: [{name: a, rules: [{alert: a, for: 5m}]}]}
    - {groups: [{name: a, rules: [{record: a, for: 0s, annotations: {}}]}]}
scrape-timeout:
  refused:
    - {endpoints: [{interval: 10s, scrapeTimeout: 30s}]}
    - {KIND: ScrapeConfig, scrapeInterval: 1m, scrapeTimeout: 90s}
  accepted:
    - {endpoints: [{interval: 1m, scrapeTimeout: 60s}]}
    - {endpoints: [{scrapeTimeout: 5m}]}
    - {endpoints: [{interval: 1d, scrapeTimeout: 1m}]}
no-target-label:
  refused: [{endpoints: [{relabelings: [{sourceLabels: [a], regex: b}]}]}]
  accepted:
    - {endpoints: [{relabelings: [{action: Drop}]}]}
    - {endpoints: [{relabelings: [{targetLabel: a}]}]}
no-modulus:
  refused: [{endpoints: [{relabelings: [{action: hashmod}]}]}]
  accepted: [{endpoints: [{relabelings: [{action: hashmod, modulus: 2}]}]}]
label-filter:
  refused: [{endpoints: [{relabelings: [{action: labeldrop, sourceLabels: [a]}]}]}]
  accepted: [{endpoints: [{relabelings: [{action: labeldrop, regex: a}]}]}]
duplicate-receiver:
  refused: [{receivers: [{name: a}, {name: a}]}]
  accepted: [{receivers: [{name: a}, {name: b}]}]
no-receiver:
  refused: [{route: {receiver: null}}]
  accepted: [{route: {receiver: a}}]
unknown-receiver:
  refused: [{receivers: [{name: a}], route: {receiver: a, routes: [{receiver: b}]}}]
  accepted: [{receivers: [{name: a}], route: {receiver: a, routes: [{receiver: a}]}}]
unknown-interval:
  refused: [{route: {muteTimeIntervals: [night]}}]
  accepted: [{route: {muteTimeIntervals: [night]}, muteTimeIntervals: [{name: night}]}]
webhook-address:
  refused: [{receivers: [{webhookConfigs: [{}]}]}]
  accepted: [{receivers: [{webhookConfigs: [{urlSecret: {}}]}]}]
mail-port:
  refused: [{receivers: [{emailConfigs: [{smarthost: mail}]}]}]
  accepted: [{receivers: [{emailConfigs: [{smarthost: "mail:25"}]}]}]
