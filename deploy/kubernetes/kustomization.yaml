# A cluster of three peers, each with an IPFS daemon in its pod.
#   kubectl create namespace ipfs-cluster
#   kubectl -n ipfs-cluster create secret generic ipfs-cluster --from-literal=ipfs-network=$(openssl rand -hex 32) \
#     --from-literal=secret=$(openssl rand -hex 32) --from-literal=credentials=admin:$(openssl rand -hex 16)
#   kubectl -n ipfs-cluster apply -k deploy/kubernetes
# The nodes need the image: push that of a release, or of ./build --image, to your registry, and name it here.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  # - backup.yaml
  - network-policy.yaml
  - peers.yaml
  - services.yaml
configMapGenerator:
  - name: kubo-settings
    files: [kubo-settings.sh]
images:
  - name: localhost/cluster-micro
    newName: localhost/cluster-micro
    newTag: latest
