# The Debian package, on the machine that runs Ansible.
ipfs_cluster_package: ""
# The same for all peers: od -vN32 -An -tx1 /dev/urandom | tr -d ' \n'
ipfs_cluster_secret: ""
# A peer joins a running cluster with ipfs_cluster_invite instead of the secret.
# Further arguments of "ipfs-cluster-service daemon", such as "--init --with-ipfs":
ipfs_cluster_daemon_arguments: ""
ipfs_cluster_consensus: crdt
# Automatic repair, which "ipfs-cluster-service init" leaves off.
ipfs_cluster_disable_repinning: false
# Removed content is kept for 24 hours, unless ipfs_cluster_replicas_unpin_grace, the invite or service.json chooses another time.
ipfs_cluster_fd_max: 65536
