# One peer whose five services run in containers of their own: each can be restarted, limited and replaced alone. They call each other by gRPC over TCP, with
# TLS and with a token that each derives from the cluster secret.
#   ./build --image
#   deploy/container/certificate deploy/certificate
#   export CLUSTER_SECRET=$(od -vN32 -An -tx1 /dev/urandom | tr -d ' \n')
#   docker compose -f deploy/compose-services.yaml up -d               (or podman-compose)
#   docker compose -f deploy/compose-services.yaml exec gateway ipfs-cluster-ctl id
x-service: &service
  image: ${CLUSTER_IMAGE:-localhost/ipfs-cluster}
  # A service that starts before the first configuration is written ends, and is started again.
  restart: always
  stop_grace_period: 1m
  environment:
    CLUSTER_SECRET: ${CLUSTER_SECRET:?must be 64 hexadecimal digits}
    CLUSTER_PEERNAME: ${CLUSTER_PEERNAME:-cluster}
    CLUSTER_CONSENSUS_ENDPOINT: https://consensus:9200
    CLUSTER_TRACKER_ENDPOINT: https://tracker:9200
    CLUSTER_CONNECTOR_ENDPOINT: https://connector:9200
    CLUSTER_MONITOR_ENDPOINT: https://monitor:9200
    CLUSTER_GATEWAY_ENDPOINT: https://gateway:9200
    CLUSTER_TLS_CERT_FILE: /certificate/certificate.pem
    CLUSTER_TLS_KEY_FILE: /certificate/key.pem
    CLUSTER_TLS_CA_FILE: /certificate/certificate.pem
    CLUSTER_IPFSHTTP_NODEMULTIADDRESS: /dns4/ipfs/tcp/5001
    CLUSTER_IPFSPROXY_NODEMULTIADDRESS: /dns4/ipfs/tcp/5001
    CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS: /ip4/0.0.0.0/tcp/9094
  volumes:
    - peer:/data/ipfs-cluster
    - ${CERTIFICATE:-./certificate}:/certificate:ro

services:
  ipfs:
    image: ${IPFS_IMAGE:-ipfs/kubo:latest}
    restart: unless-stopped
    volumes: [ipfs:/data/ipfs]

  # Writes configuration and identity at the first start, then ends.
  configuration:
    <<: *service
    restart: "no"
    command: [version]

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
    ports: ["${REST_LISTEN:-127.0.0.1:9094}:9094"]

volumes:
  ipfs:
  peer:
