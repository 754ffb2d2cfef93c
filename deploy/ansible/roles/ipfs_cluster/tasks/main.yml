- name: check the variables
  ansible.builtin.assert:
    that:
      - ipfs_cluster_package is exists
      - ipfs_cluster_secret is match('^[0-9a-fA-F]{64}$') or ipfs_cluster_invite is defined
    fail_msg: >-
      ipfs_cluster_package must name the Debian package of a release, and ipfs_cluster_secret must be 64 hexadecimal digits
      unless you give ipfs_cluster_invite

- name: copy the package
  ansible.builtin.copy:
    src: "{{ ipfs_cluster_package | realpath }}"
    dest: /var/cache/ipfs-cluster.deb
    mode: "0644"

- name: install the package
  ansible.builtin.apt:
    deb: /var/cache/ipfs-cluster.deb
    dpkg_options: force-confold
  notify: restart IPFS Cluster

- name: look for a grace that was chosen in service.json
  ansible.builtin.find:
    paths: /var/lib/ipfs-cluster
    patterns: service.json
    contains: '.*"unpin_grace"\s*:\s*"(?!0s"|24h0m0s")'
  register: chosen_grace

- name: write the settings
  ansible.builtin.template:
    src: default.j2
    dest: /etc/default/ipfs-cluster
    mode: "0600"
  notify: restart IPFS Cluster

- name: create the folder for limits
  ansible.builtin.file:
    path: /etc/systemd/system/ipfs-cluster.service.d
    state: directory
    mode: "0755"

- name: set the limit of open files
  ansible.builtin.copy:
    dest: /etc/systemd/system/ipfs-cluster.service.d/limits.conf
    content: |
      [Service]
      LimitNOFILE={{ ipfs_cluster_fd_max }}
    mode: "0644"
  notify: restart IPFS Cluster

- name: start the peer
  ansible.builtin.systemd:
    name: ipfs-cluster
    enabled: true
    state: started
    daemon_reload: true
