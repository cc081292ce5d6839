# Policy specs and their results for the Deployment in main.rs. `denied` and `invalid` are parts
# of the messages of Kubernetes 1.34.
- spec: {validations: [{expression: "object.spec.replicas == 1 && oldObject == null"}]}
- spec: {validations: [{expression: "object.spec.replicas > 1"}]}
  denied: "failed expression: object.spec.replicas > 1"
- spec: {validations: [{expression: "object.spec.template.spec.containers.all(c, has(c.resources.limits))", message: no limits}]}
  denied: no limits
- spec: {validations: [{expression: "object.metadata.labels.app == 'a'"}]}
  denied: "expression 'object.metadata.labels.app == 'a'' resulted in error: no such key: app"
- spec: {failurePolicy: Ignore, validations: [{expression: "object.metadata.labels.app == 'a'"}]}
- spec: {validations: [{expression: "false", messageExpression: "request.resource.resource + ' in ' + string(namespaceObject.metadata.labels.tier)"}]}
  denied: deployments in prod
- spec: {validations: [{expression: "false", messageExpression: "'team ' + object.metadata.labels.team"}]}
  denied: team a
- spec: {validations: [{expression: "false", message: fallback, messageExpression: "string(object.absent)"}]}
  denied: fallback
- spec:
    variables: [{name: a, expression: "2"}, {name: b, expression: "variables.a > 2"}, {name: unused, expression: object.absent}]
    validations: [{expression: variables.b}]
  denied: "failed expression: variables.b"
- spec: {variables: [{name: a, expression: object.absent}], validations: [{expression: "variables.a == 1"}]}
  denied: "expression 'variables.a == 1' resulted in error: composited variable \"a\" fails to evaluate: no such key: absent"
- spec: {matchConditions: [{name: a, expression: "object.absent == 1"}, {name: b, expression: "false"}], validations: [{expression: "false"}]}
- spec: {matchConditions: [{name: a, expression: "object.absent == 1"}], validations: [{expression: "true"}]}
  denied: "expression 'object.absent == 1' resulted in error: no such key: absent"
- spec: {validations: [{expression: "request.subResource == ''"}]}
  denied: "expression 'request.subResource == ''' resulted in error: no such key: subResource"
- spec: {paramKind: {apiVersion: v1, kind: ConfigMap}, validations: [{expression: "params == null"}]}

# Undecided
- spec: {validations: [{expression: "object.spec.template.spec.containers.all(c, c.imagePullPolicy == 'Always')"}]}
- spec: {validations: [{expression: "object.spec.template.spec.containers.all(c, c.resources.requests.cpu == '500m')"}]}
- spec: {validations: [{expression: "!has(object.spec.template.spec.hostNetwork)"}]}
- spec: {validations: [{expression: "has(object.status) && has(object.metadata.uid)"}]}
- spec: {validations: [{expression: "object.metadata.labels.owner == 'b'"}]}
- spec: {validations: [{expression: "authorizer.requestResource.check('get').allowed()"}]}
- spec: {matchConditions: [{name: a, expression: "request.userInfo.username == 'a'"}], validations: [{expression: "false"}]}

# Invalid
- spec: {validations: [{expression: object.spec.paused}]}
  invalid: must evaluate to bool but got dyn
- spec: {validations: [{expression: "params == null"}]}
  invalid: "compilation failed: ERROR: <input>:1:1: undeclared reference to 'params'"
- spec: {validations: [{expression: "variables.a"}]}
  invalid: undeclared reference to 'variables'
- spec: {validations: [{expression: "request.user == ''"}]}
  invalid: undefined field 'user'
- spec: {validations: [{expression: "true", messageExpression: object.metadata.name}]}
  invalid: must evaluate to string but got dyn
- spec: {variables: [{name: a, expression: "true"}], matchConditions: [{name: a, expression: variables.a}], validations: [{expression: "true"}]}
  invalid: undeclared reference to 'variables'
- spec: {auditAnnotations: [{key: a, valueExpression: "1"}]}
  invalid: must evaluate to one of [string null_type] but got int
