# Each expression is a value, a comparison and a limit.
# Every peer counts the copies of the whole cluster. The lowest count is used, because a peer that is cut off misses all others.
# The labels "job", "namespace", "cluster" and "env" tell clusters apart. The peers of a cluster must agree in these alone.
# Two rules use metrics that other programs have too, and so need a job whose name begins with "ipfs-cluster".
groups:
  - name: ipfs-cluster
    rules:
      - alert: ClusterPeerDown
        expr: up{job=~"ipfs-cluster.*"} < 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: Its pins are repinned on other peers only if disable_repinning is false.
      - alert: ClusterCritical
        expr: max by (job, namespace, cluster, env, type, level) (ipfscluster_problems{level="critical"}) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "the cluster has the critical problem {{ $labels.type }}"
          description: Run "ipfs-cluster-ctl health summary", which names the cause and what to do about it.
      - alert: ClusterPinsOnLastCopy
        expr: min by (job, namespace, cluster, env) (ipfscluster_pins_last_copy) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} pins are down to one copy while peers are missing"
          description: Bring the peers back, or add a machine. "ipfs-cluster-ctl peers drain" dismisses a machine that is gone for good.
      - alert: ClusterPeerCannotStore
        expr: max by (job, namespace, cluster, env, type, level) (ipfscluster_problems{type="peer_cannot_store"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} IPFS daemons cannot write to their disks"
          description: Run "ipfs-cluster-ctl health summary" for the peers and their errors.
      - alert: ClusterPeersMissing
        expr: max by (job, namespace, cluster, env) (max_over_time(ipfscluster_peers[1d])) - min by (job, namespace, cluster, env) (ipfscluster_peers) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} peers fewer than at times of the last day"
          description: Run "ipfs-cluster-ctl peers ls" to see which.
      - alert: ClusterPinsUnderReplicated
        expr: min by (job, namespace, cluster, env, state) (ipfscluster_pins_by_health{state="degraded"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} pins have fewer good copies than their minimum"
          description: Run "ipfs-cluster-ctl health copies --list". They are repaired unasked only if disable_repinning is false.
      - alert: ClusterPlacementRuleBroken
        expr: min by (job, namespace, cluster, env, state) (ipfscluster_pins_by_rule_problem{state="breaking"}) > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} pins have a copy on a peer that their placement rule forbids"
          description: Run "ipfs-cluster-ctl health copies --list", and then "ipfs-cluster-ctl repair".
      - alert: ClusterPinsUnavailable
        expr: min by (job, namespace, cluster, env, state) (ipfscluster_pins_by_health{state="unavailable"}) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} pins have no good copy"
          description: Run "ipfs-cluster-ctl health copies --list", and bring back the peers that it names.
      - alert: ClusterCopiesDamaged
        expr: ipfscluster_copies_damaged > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} damaged copies on {{ $labels.instance }} are not healed"
          description: Check its disk. "ipfs-cluster-ctl status --filter error" names the blocks.
      - alert: ClusterPinsFailing
        expr: ipfscluster_pins_pin_error + ipfscluster_pins_unexpectedly_unpinned > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} pins fail on {{ $labels.instance }}"
          description: These CIDs have fewer copies than they should. Run "ipfs-cluster-ctl status --filter error" for the reasons.
      - alert: ClusterQueueGrowing
        expr: min_over_time(ipfscluster_pins_pin_queued[1h]) > 1000
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has had {{ $value }} pins or more in its queue for an hour"
          description: More is pinned than its IPFS daemon fetches.
      - alert: ClusterDiskFilling
        expr: ipfscluster_informer_disk < 10e9
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanize1024 }}B left for pins"
          description: Free space in the repository of the IPFS daemon, up to its StorageMax. With metric_type reposize this is its size instead.
      - alert: ClusterBackupOverdue
        expr: min by (job, namespace, cluster, env) (ipfscluster_backup_age_seconds) > 129600
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "the last complete backup is {{ $value | humanizeDuration }} old"
          description: Check the job that runs "ipfs-cluster-ctl backup create".
      - alert: ClusterBackupAgeUnknown
        expr: max by (job, namespace, cluster, env) (0 * ipfscluster_backup_age_seconds or 0 * ipfscluster_backup_unsaved_pins + 1) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: no backup has been complete, or the last complete one is dated in the future
          description: Check the clocks of the peers, and the job that runs "ipfs-cluster-ctl backup create".
      - alert: ClusterBackupIncomplete
        expr: max by (job, namespace, cluster, env) (ipfscluster_backup_unsaved_pins) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "the last backup could not save {{ $value }} pins"
          description: Run "ipfs-cluster-ctl health summary" for the backup's ID and the command that lists them.
      - alert: ClusterWorkerFailing
        expr: ipfscluster_worker_state{state="failing"} > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "the background worker {{ $labels.worker }} of {{ $labels.instance }} keeps failing"
          description: Run "ipfs-cluster-service doctor" on that machine for its last error.
      - alert: ClusterServiceRestarting
        expr: changes(process_start_time_seconds{job=~"ipfs-cluster.*"}[15m]) > 2
        labels: {severity: warning}
        annotations:
          summary: "the {{ $labels.service }} service of {{ $labels.instance }} restarts again and again"
          description: The reason is in the log of the peer.
