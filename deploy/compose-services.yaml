# One peer whose five services run in containers of their own: each can be restarted, limited and replaced alone. They call each other by gRPC over TCP, with
# mutual TLS and the peer's token.
#   docker compose -f deploy/compose-services.yaml up -d
#   docker compose -f deploy/compose-services.yaml exec gateway ipfs-cluster-ctl id
x-service: &service
  image: ${CLUSTER_IMAGE:-localhost/cluster-micro}
  pull_policy: never
  depends_on:
    configuration: {condition: service_completed_successfully}
  restart: always
  stop_grace_period: 1m
  environment: &environment
    # Passed on if they are set, to join a cluster.
    CLUSTER_SECRET:
    CLUSTER_PEERADDRESSES:
    CLUSTER_PEERNAME: ${CLUSTER_PEERNAME:-cluster}
    CLUSTER_CONSENSUS_ENDPOINT: https://consensus:9200
    CLUSTER_TRACKER_ENDPOINT: https://tracker:9200
    CLUSTER_CONNECTOR_ENDPOINT: https://connector:9200
    CLUSTER_MONITOR_ENDPOINT: https://monitor:9200
    CLUSTER_GATEWAY_ENDPOINT: https://gateway:9200
    CLUSTER_TLS_CERT_FILE: /data/ipfs-cluster/service-certificate.pem
    CLUSTER_TLS_KEY_FILE: /data/ipfs-cluster/service-key.pem
    CLUSTER_TLS_CA_FILE: /data/ipfs-cluster/service-certificate.pem
    CLUSTER_TLS_CLIENT_CA_FILE: /data/ipfs-cluster/service-certificate.pem
    CLUSTER_IPFSHTTP_NODEMULTIADDRESS: /dns4/ipfs/tcp/5001
    CLUSTER_IPFSPROXY_NODEMULTIADDRESS: /dns4/ipfs/tcp/5001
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
  volumes: [peer:/data/ipfs-cluster]

services:
  ipfs:
    image: ${IPFS_IMAGE:-docker.io/ipfs/kubo:v0.43.2}
    restart: unless-stopped
    depends_on:
      configuration: {condition: service_completed_successfully}
    environment:
      IPFS_PROFILE: server
      IPFS_TELEMETRY: "off"
      # Read by kubo-settings.sh. Name the network of the other members if they are on other machines with private addresses.
      IPFS_MEMBER_NETWORK: ${IPFS_MEMBER_NETWORK:-}
      IPFS_NETWORK_FILE: /data/shared/ipfs-network
      IPFS_STORAGE_MAX: ${IPFS_STORAGE_MAX:-}
    volumes:
      - ipfs:/data/ipfs
      - shared:/data/shared:ro
      - ./kubernetes/kubo-settings.sh:/container-init.d/50-cluster.sh:ro,z

  # Builds the image for all services. Writes the IPFS network, the configuration and the credentials at the first start, then ends.
  configuration:
    <<: *service
    build:
      context: ..
      dockerfile: deploy/container/Dockerfile
      args: [SDK_IMAGE, NODE_IMAGE, PROGRAMS]
    depends_on: {}
    restart: "no"
    command: [secure-services]
    environment:
      <<: *environment
      IPFS_NETWORK:
      IPFS_NETWORK_FILE: /data/shared/ipfs-network
    volumes: [peer:/data/ipfs-cluster, shared:/data/shared]

  consensus:
    <<: *service
    entrypoint: [cluster-consensus]
    # For the other peers of the cluster.
    ports: ["${LIBP2P_LISTEN:-0.0.0.0:9096}:9096"]
  tracker:
    <<: *service
    entrypoint: [cluster-tracker]
  connector:
    <<: *service
    entrypoint: [cluster-connector]
  monitor:
    <<: *service
    entrypoint: [cluster-monitor]
  gateway:
    <<: *service
    entrypoint: [cluster-gateway]
    ports:
      - "${REST_LISTEN:-127.0.0.1:9094}:9094"
      - "${PROXY_LISTEN:-127.0.0.1:9095}:9095"
      - "${PINNING_LISTEN:-127.0.0.1:9097}:9097"
      - "${CONTENT_LISTEN:-127.0.0.1:9098}:9098"

volumes:
  ipfs:
  peer:
  shared:
