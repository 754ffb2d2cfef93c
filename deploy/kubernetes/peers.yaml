apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: ipfs-cluster
  labels: {app: ipfs-cluster}
spec:
  replicas: 3
  serviceName: peers
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app: ipfs-cluster}
  template:
    metadata:
      labels: {app: ipfs-cluster}
    spec:
      terminationGracePeriodSeconds: 60
      automountServiceAccountToken: false
      enableServiceLinks: false
      # The user of both images. The owner of millions of blocks is not set again at each start.
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 1
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app: ipfs-cluster}
      # A sidecar: it starts before the peer and stops after it.
      initContainers:
        - name: ipfs
          image: docker.io/ipfs/kubo:v0.43.2
          restartPolicy: Always
          # The command of the image would open the API, which needs no password, to all pods.
          command:
            - sh
            - -ec
            - |
              [ -e "$IPFS_PATH/config" ] || ipfs init --profile="server${IPFS_PROFILE:+,$IPFS_PROFILE}"
              sh /settings/kubo-settings.sh
              exec ipfs daemon
          env:
            - {name: IPFS_TELEMETRY, value: "off"}
            - {name: IPFS_NETWORK_FILE, value: /secret/ipfs-network}
            # The peer takes new content until this limit is reached. Keep it below the size of the volume.
            - {name: IPFS_STORAGE_MAX, value: 95GB}
            # Kubo dials no private address outside this network. Name the network of your pods if it is larger than a /16.
            - name: POD_IP
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
            - {name: IPFS_MEMBER_NETWORK, value: $(POD_IP)/16}
          ports:
            - {name: swarm, containerPort: 4001}
          # The pod gets no requests, and no other peer is replaced, while the IPFS daemon reads or converts its data.
          readinessProbe:
            exec: {command: [ipfs, --api=/ip4/127.0.0.1/tcp/5001, id]}
            timeoutSeconds: 10
          resources: {requests: {cpu: 100m, memory: 512Mi}}
          securityContext: &restricted
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: ipfs, mountPath: /data/ipfs}
            - {name: settings, mountPath: /settings, readOnly: true}
            - {name: network, mountPath: /secret, readOnly: true}
      containers:
        - name: cluster
          image: localhost/cluster-micro
          imagePullPolicy: IfNotPresent
          args: [daemon]
          env:
            - name: CLUSTER_PEERNAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - {name: CLUSTER_SECRET_FILE, value: /secret/secret}
            - name: CLUSTER_RESTAPI_BASICAUTHCREDENTIALS
              valueFrom: {secretKeyRef: {name: ipfs-cluster, key: credentials}}
            - name: CLUSTER_PINSVCAPI_BASICAUTHCREDENTIALS
              valueFrom: {secretKeyRef: {name: ipfs-cluster, key: credentials}}
            - {name: CLUSTER_DISABLEREPINNING, value: "false"}
            - {name: CLUSTER_REPLICAS_GCINTERVAL, value: 24h}
            - {name: CLUSTER_REPLICAS_UNPINGRACE, value: 24h}
            # The addresses of all pods.
            - {name: CLUSTER_PEERADDRESSES, value: /dns4/peers/tcp/9096}
            - {name: CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS, value: /ip4/0.0.0.0/tcp/9094}
            - {name: CLUSTER_CONTENT_LISTENMULTIADDRESS, value: /ip4/0.0.0.0/tcp/9098}
            # Links begin with this. Name your ingress here if readers come from outside.
            - {name: CLUSTER_CONTENT_PUBLICURL, value: "http://ipfs-cluster:9098"}
          ports:
            - {name: rest, containerPort: 9094}
            - {name: libp2p, containerPort: 9096}
            - {name: content, containerPort: 9098}
          # The first start may read the data of an earlier version, and the IPFS daemon may convert its own.
          startupProbe:
            exec: {command: [ipfs-cluster-service, health, --ready]}
            periodSeconds: 5
            timeoutSeconds: 10
            failureThreshold: 720
          # The grpc.health.v1 of the five services, which listen within the container only.
          livenessProbe:
            exec: {command: [ipfs-cluster-service, health]}
            periodSeconds: 30
            timeoutSeconds: 10
          readinessProbe:
            httpGet: {path: /health, port: rest}
            timeoutSeconds: 10
          # Requests arrive until all nodes know that the pod stops.
          lifecycle: {preStop: {sleep: {seconds: 5}}}
          resources: {requests: {cpu: 100m, memory: 256Mi}}
          securityContext: *restricted
          volumeMounts:
            - {name: cluster, mountPath: /data/ipfs-cluster}
            - {name: secret, mountPath: /secret, readOnly: true}
      volumes:
        - name: settings
          configMap: {name: kubo-settings}
        # Only a new repository needs the key, and does not start without it.
        - name: network
          secret: {secretName: ipfs-cluster, optional: true, items: [{key: ipfs-network, path: ipfs-network}]}
        - name: secret
          secret: {secretName: ipfs-cluster, optional: false}
  volumeClaimTemplates:
    - metadata: {name: ipfs}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 100Gi}}
    - metadata: {name: cluster}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 10Gi}}
