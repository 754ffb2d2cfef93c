# The Debian package, on the machine that runs Ansible.
ipfs_cluster_package: ""
# The same for all peers: od -vN32 -An -tx1 /dev/urandom | tr -d ' \n'
ipfs_cluster_secret: ""
# A peer joins a running cluster with ipfs_cluster_invite instead of the secret.
# Further arguments of "ipfs-cluster-service daemon", such as "--init --with-ipfs":
ipfs_cluster_daemon_arguments: ""
ipfs_cluster_consensus: crdt
ipfs_cluster_fd_max: 65536
