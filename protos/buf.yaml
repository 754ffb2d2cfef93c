version: v2
lint:
  use:
    - STANDARD
  except:
    # Internal services are named like the released ones, and share their messages. The public API returns resources, after Google's guidelines.
    - SERVICE_SUFFIX
    - RPC_REQUEST_RESPONSE_UNIQUE
    - RPC_REQUEST_STANDARD_NAME
    - RPC_RESPONSE_STANDARD_NAME
  ignore_only:
    PACKAGE_VERSION_SUFFIX:
      - google
breaking:
  use:
    - FILE
  # What was changed on purpose since the last release. The changelog names each successor, and a release empties this list.
  ignore_only:
    FIELD_NO_DELETE:
      - ipfscluster/v1/cluster.proto
      - ipfscluster/v1/connector.proto
      - ipfscluster/v1/types.proto
    MESSAGE_NO_DELETE:
      - ipfscluster/v1/cluster.proto
      - ipfscluster/v1/deltas.proto
      - ipfscluster/v1/folder_changes.proto
      - ipfscluster/v1/monitor.proto
      - ipfscluster/v1/network.proto
    RPC_NO_DELETE:
      - ipfscluster/v1/backup.proto
      - ipfscluster/v1/cluster.proto
      - ipfscluster/v1/connector.proto
      - ipfscluster/v1/deltas.proto
      - ipfscluster/v1/folder_changes.proto
      - ipfscluster/v1/monitor.proto
      - ipfscluster/v1/network.proto
