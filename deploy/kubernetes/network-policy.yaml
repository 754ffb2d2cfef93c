# All connections to the pods but these are denied. Those from the pods stay open: the IPFS daemons fetch content from anywhere.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: ipfs-cluster
spec:
  podSelector:
    matchLabels: {app: ipfs-cluster}
  policyTypes: [Ingress]
  ingress:
    # The other peers.
    - ports: [{port: 9096, protocol: TCP}]
      from:
        - podSelector:
            matchLabels: {app: ipfs-cluster}
    # Clients of the REST API and readers of the content gateway: pods of this namespace, and of those with this label.
    - ports: [{port: 9094, protocol: TCP}, {port: 9098, protocol: TCP}]
      from:
        - podSelector: {}
        - namespaceSelector:
            matchLabels: {ipfs-cluster-client: "true"}
    # Any IPFS node.
    - ports: [{port: 4001, protocol: TCP}, {port: 4001, protocol: UDP}]
