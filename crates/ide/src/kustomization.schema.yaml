# The fields of kustomization.yaml that kustomize-controller supports, without the deprecated ones.
properties:
  apiVersion: {enum: [kustomize.config.k8s.io/v1beta1, kustomize.config.k8s.io/v1alpha1]}
  kind: {enum: [Kustomization, Component]}
  metadata: {type: object, properties: {name: {type: string}, namespace: {type: string}, labels: {type: object}, annotations: {type: object}}}
  resources: {type: array, description: "Manifests, and directories that have a kustomization file."}
  components: {type: array, description: "Directories of components, which are applied to the resources in order."}
  crds: {type: array, description: OpenAPI definitions that tell transformers about references in custom resources.}
  configurations: {type: array, description: Files that configure the fields which transformers change.}
  generators: {type: array, description: Configurations of built-in generators.}
  transformers: {type: array, description: Configurations of built-in transformers.}
  namespace: {type: string, description: The namespace of all namespaced objects.}
  namePrefix: {type: string, description: A prefix for the names of all objects.}
  nameSuffix: {type: string, description: A suffix for the names of all objects.}
  commonAnnotations: {type: object, description: Annotations for all objects and pod templates.}
  labels:
    type: array
    description: Labels for all objects.
    items:
      properties:
        pairs: {type: object}
        includeSelectors: {type: boolean, description: "Also adds the labels to selectors, which are often immutable."}
        includeTemplates: {type: boolean, description: Also adds the labels to pod templates.}
        fields: {type: array}
  patches:
    type: array
    description: Strategic merge patches and JSON patches.
    items:
      properties:
        path: {type: string, description: The file of the patch.}
        patch: {type: string, description: The text of the patch.}
        target: {$ref: "#/$defs/selector", description: The objects to patch. Defaults to the object that the patch names.}
        options: {type: object, properties: {allowNameChange: {type: boolean}, allowKindChange: {type: boolean}}}
  images:
    type: array
    description: Replacements for the images of containers.
    items:
      properties: {name: {type: string}, newName: {type: string}, newTag: {type: string}, digest: {type: string}}
  replicas:
    type: array
    description: The numbers of replicas of workloads.
    items: {properties: {name: {type: string}, count: {type: integer}}}
  replacements:
    type: array
    description: Copies of one field into others.
    items:
      properties:
        path: {type: string}
        sourceValue: {type: string}
        source:
          $ref: "#/$defs/id"
          properties: {fieldPath: {type: string}, options: {$ref: "#/$defs/fieldOptions"}}
        targets:
          type: array
          items:
            properties:
              select: {$ref: "#/$defs/selector"}
              reject: {type: array, items: {$ref: "#/$defs/selector"}}
              fieldPaths: {type: array}
              options: {$ref: "#/$defs/fieldOptions"}
  configMapGenerator: {type: array, description: ConfigMaps from files and literals., items: {$ref: "#/$defs/generator"}}
  secretGenerator:
    type: array
    description: Secrets from files and literals.
    items: {$ref: "#/$defs/generator", properties: {type: {type: string}}}
  generatorOptions: {$ref: "#/$defs/generatorOptions", description: Options of all generators in this file.}
  openapi: {type: object, properties: {path: {type: string}, version: {type: string}}}
  buildMetadata: {type: array, items: {enum: [managedByLabel, originAnnotations, transformerAnnotations]}}
  sortOptions:
    type: object
    properties:
      order: {enum: [legacy, fifo]}
      legacySortOptions: {type: object, properties: {orderFirst: {type: array}, orderLast: {type: array}}}
$defs:
  id:
    type: object
    properties: {group: {type: string}, version: {type: string}, kind: {type: string}, name: {type: string}, namespace: {type: string}}
  selector:
    $ref: "#/$defs/id"
    properties: {labelSelector: {type: string}, annotationSelector: {type: string}}
  fieldOptions:
    type: object
    properties: {delimiter: {type: string}, index: {type: integer}, create: {type: boolean}}
  generator:
    properties:
      name: {type: string}
      namespace: {type: string}
      behavior: {enum: [create, merge, replace]}
      files: {type: array, description: "Files, each as PATH or KEY=PATH."}
      envs: {type: array, description: Files with one KEY=VALUE per line.}
      literals: {type: array, description: "Entries, each as KEY=VALUE."}
      options: {$ref: "#/$defs/generatorOptions"}
  generatorOptions:
    type: object
    properties:
      labels: {type: object}
      annotations: {type: object}
      disableNameSuffixHash: {type: boolean, description: Omits the hash of the content from the name.}
      immutable: {type: boolean}
