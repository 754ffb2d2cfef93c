# The names of the pods, by which peers find each other.
apiVersion: v1
kind: Service
metadata:
  name: peers
  labels: {app: ipfs-cluster}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: ipfs-cluster}
  ports:
    - {name: libp2p, port: 9096}
---
# The REST API and the content gateway of any ready peer. A client stays with one, which knows the client's pins at once; the others
# learn of them a moment later.
apiVersion: v1
kind: Service
metadata:
  name: ipfs-cluster
  labels: {app: ipfs-cluster}
spec:
  selector: {app: ipfs-cluster}
  sessionAffinity: ClientIP
  ports:
    - {name: rest, port: 9094}
    - {name: content, port: 9098}
---
# Maintenance of nodes takes one peer at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: ipfs-cluster
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: ipfs-cluster}
