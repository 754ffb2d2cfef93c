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
  # What was removed on purpose since the last release. The changelog names each successor, and a release empties this list.
  ignore_only:
    SERVICE_NO_DELETE:
      - ipfscluster/v1/census.proto
      - ipfscluster/v1/placement.proto
      - ipfscluster/v1/undo.proto
    RPC_NO_DELETE:
      - ipfscluster/v1/figures.proto
      - ipfscluster/v1/search.proto
      - ipfscluster/v1/serving.proto
    MESSAGE_NO_DELETE:
      - ipfscluster/v1/census.proto
      - ipfscluster/v1/figures.proto
      - ipfscluster/v1/placement.proto
      - ipfscluster/v1/serving.proto
    FIELD_NO_DELETE:
      - ipfscluster/v1/connector.proto
