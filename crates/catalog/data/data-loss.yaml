# Values that destroy data, and policies that keep it when its object is deleted
version: 1
kinds:
  # github.com/cloudnative-pg/cloudnative-pg, internal/management/controller/database_controller.go
  # Schemas and extensions are dropped without CASCADE, which fails while anything depends on them.
  - group: postgresql.cnpg.io
    kind: Database
    retains: "!has(object.spec.databaseReclaimPolicy) || object.spec.databaseReclaimPolicy == 'retain'"
    destroys:
      - field: spec.ensure
        when: self == 'absent'
        because: "is dropped because of `ensure: absent`"
        help: "to keep the database, leave `ensure: present`; with `databaseReclaimPolicy: retain`, the default, you can delete the object instead"

  # github.com/rook/rook, pkg/operator/ceph/file/filesystem.go
  # `preservePoolsOnDelete` is not enough for a CephObjectStore: its realm is still deleted (object/objectstore.go).
  - {group: ceph.rook.io, kind: CephFilesystem, retains: object.spec.preserveFilesystemOnDelete == true}

  # github.com/kube-object-storage/lib-bucket-provisioner, pkg/provisioner/controller.go
  # A class with `bucketName` only grants access to an existing bucket.
  - group: objectbucket.io
    kind: ObjectBucketClaim
    retains: target.reclaimPolicy == 'Retain' || size(target.parameters.bucketName) > 0

  # github.com/strimzi/strimzi-kafka-operator, topic-operator
  - {group: kafka.strimzi.io, kind: KafkaTopic, retains: "object.metadata.annotations['strimzi.io/managed'] == 'false'"}

  # github.com/strimzi/strimzi-kafka-operator, PersistentVolumeClaimUtils.java and PvcReconciler.java in cluster-operator
  - group: kafka.strimzi.io
    kind: KafkaNodePool
    retains: >-
      (object.spec.storage.type == 'jbod' ? object.spec.storage.volumes : [object.spec.storage])
      .all(volume, volume.type == 'persistent-claim' && (!has(volume.deleteClaim) || volume.deleteClaim == false))
    destroys:
      - field: spec.storage
        when: >-
          self.type == 'jbod' && oldObject.spec.storage.volumes.exists(old,
          has(old.deleteClaim) && old.deleteClaim == true && self.volumes.all(volume, volume.id != old.id))
        because: "removes a volume with `deleteClaim: true`, which deletes its claim on every node"
        help: "move its partitions to other volumes, and set `deleteClaim: false` in an earlier change"

  # github.com/mariadb-operator/mariadb-operator, pkg/controller/sql/finalizer.go
  - {group: k8s.mariadb.com, kind: Database, retains: object.spec.cleanupPolicy == 'Skip'}

  # github.com/movetokube/postgres-operator, `shouldDropDB`
  - {group: db.movetokube.com, kind: Postgres, retains: "!has(object.spec.dropOnDelete) || object.spec.dropOnDelete == false"}

  # github.com/elastic/cloud-on-k8s, pkg/controller/elasticsearch/driver/stateful/pvc_owner.go
  # The policy covers only claims, and a pod template can replace the data volume.
  - group: elasticsearch.k8s.elastic.co
    kind: Elasticsearch
    retains: >-
      object.spec.volumeClaimDeletePolicy == 'DeleteOnScaledownOnly' && object.spec.nodeSets.all(nodes,
      !has(nodes.podTemplate) || !has(nodes.podTemplate.spec) || !has(nodes.podTemplate.spec.volumes)
      || nodes.podTemplate.spec.volumes.all(volume, volume.name != 'elasticsearch-data'))

  # The descriptions of `deletionPolicy` in the CRDs of VolumeSnapshotClass and VolumeSnapshotContent
  - {group: snapshot.storage.k8s.io, kind: VolumeSnapshot, retains: target.deletionPolicy == 'Retain' || target.spec.deletionPolicy == 'Retain'}

  # github.com/flux-iac/tofu-controller, api/v1alpha2/terraform_types.go
  # Without `approvePlan`, the plan is not applied.
  - group: infra.contrib.fluxcd.io
    kind: Terraform
    destroys:
      - field: spec.destroy
        when: self == true && size(object.spec.approvePlan) > 0 && object.spec.approvePlan != 'disable' && !(has(object.spec.planOnly) && object.spec.planOnly)
        because: "destroys all its resources because of `destroy: true`"
        help: "to read the plan first, remove `approvePlan`"
