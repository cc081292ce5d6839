# Checks a fleet in four pods. Replace IMAGE with an image of fluxlint; see ../install.md.
#
# The ReadWriteMany claim `fleet` holds a checkout in repo/, and a directory reports/ that user 65532 can write to.
# An indexed Job sets JOB_COMPLETION_INDEX, from 0. Kubernetes expands it in `args`, so the image needs no shell.
apiVersion: batch/v1
kind: Job
metadata: {name: fluxlint}
spec:
  completionMode: Indexed
  completions: 4
  parallelism: 4
  # Findings cause exit status 1, which must neither repeat a shard nor stop the others.
  backoffLimitPerIndex: 0
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: check
          image: IMAGE
          args:
            - check
            - --repo=/fleet/repo
            - --shard=$(JOB_COMPLETION_INDEX)+1/4
            - --report=json=/fleet/reports/shard-$(JOB_COMPLETION_INDEX).json
          volumeMounts: [{name: fleet, mountPath: /fleet}]
      volumes: [{name: fleet, persistentVolumeClaim: {claimName: fleet}}]
