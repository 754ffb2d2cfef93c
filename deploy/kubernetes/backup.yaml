# A daily backup and a monthly verification. To turn them on, add this file to the resources in kustomization.yaml.
#
# They read the optional secret ipfs-cluster-backup as variables. For S3, put BACKUP_LOCATION=s3://BUCKET/PREFIX and the AWS_... variables
# into it. To encrypt, mount a secret with a key from age-keygen in all three containers, and set CLUSTER_BACKUP_KEY_FILE to its path.
#
# The backup logs in with the password in the secret ipfs-cluster. If that has none or several, put an administrator's CLUSTER_API_KEY into
# the secret ipfs-cluster-backup, and delete the "env" of the container "create", because the command rejects a key beside a password.
apiVersion: v1
kind: ConfigMap
metadata:
  name: ipfs-cluster-backup
data:
  BACKUP_LOCATION: /backup/cluster
  BACKUP_KEEP: "14"
  XDG_CACHE_HOME: /cache
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: ipfs-cluster-backup
spec:
  schedule: "0 4 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 1
      template:
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          enableServiceLinks: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 1000
            fsGroup: 1000
            fsGroupChangePolicy: OnRootMismatch
            seccompProfile: {type: RuntimeDefault}
          # Old backups are removed only after a complete new one.
          initContainers:
            - name: create
              image: localhost/cluster-micro
              imagePullPolicy: IfNotPresent
              command:
                [ipfs-cluster-ctl, --host, /dns4/ipfs-cluster/tcp/9094, --force-http, backup, create, --if-missing=refuse,
                 $(BACKUP_LOCATION)]
              env:
                - name: CLUSTER_CREDENTIALS
                  valueFrom: {secretKeyRef: {name: ipfs-cluster, key: credentials, optional: true}}
              envFrom: &settings
                - configMapRef: {name: ipfs-cluster-backup}
                - secretRef: {name: ipfs-cluster-backup, optional: true}
              resources: &resources {requests: {cpu: 100m, memory: 256Mi}}
              securityContext: &restricted
                allowPrivilegeEscalation: false
                capabilities: {drop: [ALL]}
              volumeMounts: &mounts
                - {name: backup, mountPath: /backup}
                - {name: cache, mountPath: /cache}
          containers:
            - name: prune
              image: localhost/cluster-micro
              imagePullPolicy: IfNotPresent
              command: [ipfs-cluster-ctl, backup, prune, --keep, $(BACKUP_KEEP), $(BACKUP_LOCATION)]
              envFrom: *settings
              resources: *resources
              securityContext: *restricted
              volumeMounts: *mounts
          volumes:
            - name: backup
              persistentVolumeClaim: {claimName: ipfs-cluster-backup}
            - name: cache
              persistentVolumeClaim: {claimName: ipfs-cluster-backup-cache}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: ipfs-cluster-backup-verify
spec:
  schedule: "0 8 1 * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 0
      template:
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          enableServiceLinks: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 1000
            fsGroup: 1000
            fsGroupChangePolicy: OnRootMismatch
            seccompProfile: {type: RuntimeDefault}
          containers:
            - name: verify
              image: localhost/cluster-micro
              imagePullPolicy: IfNotPresent
              command: [ipfs-cluster-ctl, backup, verify, --read-data, $(BACKUP_LOCATION)]
              envFrom:
                - configMapRef: {name: ipfs-cluster-backup}
                - secretRef: {name: ipfs-cluster-backup, optional: true}
              resources: {requests: {cpu: 100m, memory: 256Mi}}
              securityContext:
                allowPrivilegeEscalation: false
                capabilities: {drop: [ALL]}
              volumeMounts:
                - {name: backup, mountPath: /backup}
                - {name: cache, mountPath: /cache}
          volumes:
            - name: backup
              persistentVolumeClaim: {claimName: ipfs-cluster-backup}
            - name: cache
              emptyDir: {}
---
# Choose a storage class whose disks are not those of the peers. With S3 this volume stays empty, and can be small.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: ipfs-cluster-backup
spec:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 200Gi}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: ipfs-cluster-backup-cache
spec:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 20Gi}}
