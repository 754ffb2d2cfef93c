# A cluster of three peers on one machine, each with an IPFS daemon. In the root of the repository:
#   docker compose up -d
#   docker compose exec cluster0 ipfs-cluster-ctl peers ls
x-ipfs: &ipfs
  image: ${IPFS_IMAGE:-docker.io/ipfs/kubo:v0.43.2}
  restart: unless-stopped
  depends_on:
    secret: {condition: service_completed_successfully}
  environment:
    IPFS_PROFILE: server
    IPFS_TELEMETRY: "off"
    # Read by kubo-settings.sh. The three IPFS daemons share one disk.
    IPFS_DISK_SHARES: "3"
    IPFS_NETWORK_FILE: /data/shared/ipfs-network
    IPFS_STORAGE_MAX: ${IPFS_STORAGE_MAX:-}

x-ipfs-settings: &ipfs-settings ./kubernetes/kubo-settings.sh:/container-init.d/50-cluster.sh:ro,z

x-environment: &environment
  CLUSTER_SECRET_FILE: /data/shared/secret
  CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS: /ip4/0.0.0.0/tcp/9094
  CLUSTER_IPFSPROXY_LISTENMULTIADDRESS: /ip4/0.0.0.0/tcp/9095
  CLUSTER_PINSVCAPI_HTTPLISTENMULTIADDRESS: /ip4/0.0.0.0/tcp/9097
  CLUSTER_CONTENT_LISTENMULTIADDRESS: /ip4/0.0.0.0/tcp/9098
  # Links must name the port as it is published, which the peer cannot know.
  CLUSTER_CONTENT_PUBLICURL: ${CONTENT_URL:-http://127.0.0.1:9098}
  CLUSTER_CONTENT_DOMAIN: ${CONTENT_DOMAIN:-localhost}
  CLUSTER_DISABLEREPINNING: "false"
  CLUSTER_REPLICAS_GCINTERVAL: 24h
  CLUSTER_REPLICAS_UNPINGRACE: 24h
  CLUSTER_MONITORPINGINTERVAL: 5s
  # The first peer, which itself ignores this.
  CLUSTER_PEERADDRESSES: /dns4/cluster0/tcp/9096
  CLUSTER_MDNSINTERVAL: 0s

x-cluster: &cluster
  image: ${CLUSTER_IMAGE:-localhost/cluster-micro}
  pull_policy: never
  restart: unless-stopped
  stop_grace_period: 1m

services:
  # Builds the image for all peers, writes their secret and their IPFS network, and ends. It reads the volume of the first peer, which may
  # have both already.
  secret:
    <<: *cluster
    build:
      context: ..
      dockerfile: deploy/container/Dockerfile
      args: [SDK_IMAGE, NODE_IMAGE, PROGRAMS]
    restart: "no"
    command: [share-secret, /data/shared/secret]
    environment: [CLUSTER_SECRET, IPFS_NETWORK, IPFS_NETWORK_FILE=/data/shared/ipfs-network]
    volumes: [cluster0:/data/ipfs-cluster, shared:/data/shared]

  ipfs0:
    <<: *ipfs
    volumes: [ipfs0:/data/ipfs, shared:/data/shared:ro, *ipfs-settings]
  ipfs1:
    <<: *ipfs
    volumes: [ipfs1:/data/ipfs, shared:/data/shared:ro, *ipfs-settings]
  ipfs2:
    <<: *ipfs
    volumes: [ipfs2:/data/ipfs, shared:/data/shared:ro, *ipfs-settings]

  cluster0:
    <<: *cluster
    depends_on:
      secret: {condition: service_completed_successfully}
      ipfs0: {condition: service_started}
    environment:
      <<: *environment
      CLUSTER_PEERNAME: cluster0
      CLUSTER_IPFSHTTP_NODEMULTIADDRESS: /dns4/ipfs0/tcp/5001
      CLUSTER_IPFSPROXY_NODEMULTIADDRESS: /dns4/ipfs0/tcp/5001
    ports:
      - "${REST_LISTEN:-127.0.0.1:9094}:9094"
      - "${PROXY_LISTEN:-127.0.0.1:9095}:9095"
      - "${PINNING_LISTEN:-127.0.0.1:9097}:9097"
      - "${CONTENT_LISTEN:-127.0.0.1:9098}:9098"
    volumes: [cluster0:/data/ipfs-cluster, shared:/data/shared:ro]
  cluster1:
    <<: *cluster
    depends_on:
      secret: {condition: service_completed_successfully}
      ipfs1: {condition: service_started}
    environment:
      <<: *environment
      CLUSTER_PEERNAME: cluster1
      CLUSTER_IPFSHTTP_NODEMULTIADDRESS: /dns4/ipfs1/tcp/5001
      CLUSTER_IPFSPROXY_NODEMULTIADDRESS: /dns4/ipfs1/tcp/5001
    volumes: [cluster1:/data/ipfs-cluster, shared:/data/shared:ro]
  cluster2:
    <<: *cluster
    depends_on:
      secret: {condition: service_completed_successfully}
      ipfs2: {condition: service_started}
    environment:
      <<: *environment
      CLUSTER_PEERNAME: cluster2
      CLUSTER_IPFSHTTP_NODEMULTIADDRESS: /dns4/ipfs2/tcp/5001
      CLUSTER_IPFSPROXY_NODEMULTIADDRESS: /dns4/ipfs2/tcp/5001
    volumes: [cluster2:/data/ipfs-cluster, shared:/data/shared:ro]

volumes:
  shared:
  ipfs0:
  ipfs1:
  ipfs2:
  cluster0:
  cluster1:
  cluster2:
