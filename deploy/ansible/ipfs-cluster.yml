# Installs a peer on every host of the group ipfs_cluster, beside the IPFS daemon that runs there.
#   ansible-playbook -i INVENTORY deploy/ansible/ipfs-cluster.yml -e ipfs_cluster_package=release/cluster-micro_2.6.0_amd64.deb
- hosts: ipfs_cluster
  become: true
  roles: [ipfs_cluster]
