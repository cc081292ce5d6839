# Operators whose objects stand for resources outside the cluster, and what deleting an object does to its resource
version: 1
families:
  # crossplane/crossplane-runtime: `ShouldDelete` in pkg/reconciler/managed/policies.go
  # Management policies other than the default take precedence. The namespaced groups (`.m.`) have no `deletionPolicy`.
  - name: Crossplane
    kinds: ["*.crossplane.io/*", "*.upbound.io/*"]
    fields: spec.forProvider|initProvider
    except: [apiextensions.crossplane.io/*, ops.crossplane.io/*, "*pkg.crossplane.io/*", protection.crossplane.io/*,
      "*/*ProviderConfig", "*/ProviderConfigUsage", "*/StoreConfig"]
    retains: >-
      !has(object.spec.managementPolicies) || object.spec.managementPolicies == ['*']
      ? object.spec.deletionPolicy == 'Orphan' && !object.apiVersion.contains('.m.')
      : object.spec.managementPolicies.all(action, action != 'Delete' && action != '*')
    help: "set `spec.managementPolicies: [Observe]`"

  # aws-controllers-k8s/runtime: `getDeletionPolicy` and its caller in pkg/runtime/reconciler.go
  - name: ACK
    kinds: "*.services.k8s.aws/*"
    retains: object.metadata.annotations['services.k8s.aws/read-only'].lowerAscii() == 'true'
    policy:
      annotation: services.k8s.aws/deletion-policy
      namespaceAnnotation: "{service}.services.k8s.aws/deletion-policy"
      controller: {image: "{service}-controller", setting: --deletion-policy}
      retains: self != 'delete'
    help: "annotate it with `services.k8s.aws/deletion-policy: retain`"

  # GoogleCloudPlatform/k8s-config-connector: `HasAbandonAnnotation`, which does not read the Namespace
  - name: Config Connector
    kinds: "*.cnrm.cloud.google.com/*"
    except: [core.cnrm.cloud.google.com/*, "*.core.cnrm.cloud.google.com/*"]
    policy: {annotation: cnrm.cloud.google.com/deletion-policy, retains: self == 'abandon'}
    help: "annotate it with `cnrm.cloud.google.com/deletion-policy: abandon`"

  # https://azure.github.io/azure-service-operator/guide/annotations/
  # Azure/azure-service-operator: pull requests 4692 and 5625 for the defaults
  - name: the Azure Service Operator
    kinds: "*.azure.com/*"
    # These belong to AKS and Arc.
    except: ["*acn.azure.com/*", "*arc.azure.com/*", clusterconfig.azure.com/*, karpenter.azure.com/*, "*kubernetes.azure.com/*"]
    policy:
      annotation: &reconcile serviceoperator.azure.com/reconcile-policy
      namespaceAnnotation: *reconcile
      controller: {image: azureserviceoperator, setting: DEFAULT_RECONCILE_POLICY}
      retains: self in ['detach-on-delete', 'skip']
    help: "annotate it with `serviceoperator.azure.com/reconcile-policy: detach-on-delete`"

  # flux-iac/tofu-controller: api/v1alpha2/terraform_types.go
  - name: Tofu Controller
    kinds: infra.contrib.fluxcd.io/Terraform
    stack: true
    retains: "!has(object.spec.destroyResourcesOnDeletion) || object.spec.destroyResourcesOnDeletion == false"
    help: "set `spec.destroyResourcesOnDeletion: false`"

  # hashicorp/hcp-terraform-operator: workspace_types.go and module_types.go in api/v1alpha2
  # `soft` deletes only a workspace without resources, and `force` deletes the state.
  - name: the HCP Terraform Operator
    kinds: [app.terraform.io/Module, app.terraform.io/Workspace]
    stack: true
    retains: >-
      (!has(object.spec.deletionPolicy) || object.spec.deletionPolicy in ['retain', 'soft'])
      && (!has(object.spec.destroyOnDeletion) || object.spec.destroyOnDeletion == false)
    help: "set `spec.deletionPolicy: retain`, without `destroyOnDeletion`,"

  # GalleyBytes/terraform-operator: `IgnoreDelete` in the type of the spec
  - name: the Terraform Operator
    kinds: [tf.galleybytes.com/Terraform, tf.isaaguilar.com/Terraform]
    stack: true
    retains: object.spec.ignoreDelete == true
    help: "set `spec.ignoreDelete: true`"

  # pulumi/pulumi-kubernetes-operator: `DestroyOnFinalize` in the type of the spec
  - name: the Pulumi Operator
    kinds: pulumi.com/Stack
    stack: true
    retains: "!has(object.spec.destroyOnFinalize) || object.spec.destroyOnFinalize == false"
    help: "set `spec.destroyOnFinalize: false`"

  # The description of `deletionPolicy` in the CRD
  - name: the CSI driver
    kinds: snapshot.storage.k8s.io/VolumeSnapshotContent
    retains: object.spec.deletionPolicy == 'Retain'
    help: "set `spec.deletionPolicy: Retain`"

# The first item that matches decides. Deleting a kind that none matches is a warning, so these lists need not be complete.
externalKinds:
  # Names that the patterns below would misread: a store of keys and values, the attachment of a disk, and queues that only route work.
  - {data: true, services: appconfiguration, kinds: [Configuration, ConfigurationStore]}
  - {data: false, kinds: "*AttachedDisk"}
  - {data: false, services: [batch, connect, gamelift, mediaconvert], kinds: "*Queue"}

  # Settings, permissions and stateless compute, which applying the manifest again restores.
  - data: false
    kinds: ["*ACL", "*AccessBlock", "*AccessControl", "*AccessEntry", "*Addon", "*AgentPool", "*Alarm", "*Alert", "*Alias", "*Assignment",
      "*Association", "*Attachment", "*BackendBucket", "*Binding", "*Config", "*Configuration", "*Controls", "*Dashboard", "*Firewall", "*Grant",
      "*HealthCheck", "*IdentityCredential", "*Listener", "*Logging", "*Mapper", "*Member", "*Membership", "*NodeGroup", "*Nodegroup", "*NodePool",
      "*Notification", "*OptionGroup", "*ParameterGroup", "*Permission", "*Policy", "*Record", "*RecordSet", "*Role", "*Route", "*RouteTable", "*Rule",
      "*RuleGroup", "*SecurityGroup", "*Setting", "*Settings", "*SubnetGroup", "*Tag", "*TargetGroup", "*Template", "*Versioning", InstanceProfile]

  # Names that mean storage with any provider.
  - data: true
    kinds: ["*Backup", "*BackupVault", "*Bucket", "*Database", "*DatabaseAccount", "*DatabaseCluster", "*DatabaseInstance", "*Dataset", "*DataStore",
      "*Disk", "*FileSystem", "*Keyspace", "*LogGroup", "*Queue", "*Snapshot", "*Table", "*Volume", DBCluster, DBInstance, RDSInstance]

  # The servers of databases, caches and brokers.
  - data: true
    services: ["*db", "*sql", "dbfor*", bigtable, cache, database, elasticache, elasticsearch, filestore, "*kafka", kusto, mq, neptune,
      "opensearch*", rds, redis, "redshift*", spanner]
    kinds: ["*Cache", "*Cluster", "*Collection", "*Container", "*Instance", "*Topic", Broker, Domain, Redis, RedisEnterprise, ReplicationGroup, Schema,
      Server, FlexibleServer, MSSQLServer]
  - {data: true, services: storage, kinds: ["*Account", "*Container", "*Share"]}
  - {data: true, services: [eventhub, kinesis, pubsub, servicebus], kinds: ["*EventHub", "*Eventhub", "*Namespace", "*Subscription", Stream]}
  - {data: true, services: [artifact, artifactregistry, codecommit, containerregistry, ecr, ecrpublic, sourcerepo], kinds: ["*Repository", Registry]}
  - {data: true, services: cloudwatchlogs, kinds: Group}
  - {data: true, services: ["cognito*"], kinds: UserPool}

  # Without its key, encrypted data is lost.
  - {data: true, services: [backup, glacier, keyvault, kms, secretmanager, secretsmanager], kinds: ["*Key", "*Secret", Vault]}

  # These are deleted with everything that they contain.
  - {data: true, services: [azure, resources], kinds: ResourceGroup}
  - {data: true, services: [cloudplatform, resourcemanager], kinds: Project}
  - {data: true, services: [opentofu, tf], kinds: Workspace}
