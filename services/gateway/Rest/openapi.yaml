# The source of the OpenAPI file for the routes of v1.1.6. tests/tools/api-reference adds the public API, gives each operation here its tag
# and its error response, and flattens nested lists of parameters.
openapi: 3.0.3
info:
  title: Cluster.Micro
  version: v1
  description: The public API under /api/v1/, and the REST API of IPFS Cluster v1.1.6.
servers: [{url: /}]
security: [{bearer: []}, {basic: []}, {}]
tags: [{name: REST, description: The routes of IPFS Cluster v1.1.6.}]
components:
  securitySchemes:
    bearer: {type: http, scheme: bearer, description: A key or a token.}
    basic: {type: http, scheme: basic, description: 'A user of basic_auth_credentials, or any name with a key as its password.'}
  responses:
    ApiError: {description: An error., content: {application/json: {schema: {$ref: '#/components/schemas/ApiError'}}}}
    RestError: {description: An error., content: {application/json: {schema: {$ref: '#/components/schemas/RestError'}}}}
  schemas:
    ApiError:
      type: object
      required: [code, status, message, details]
      properties:
        code: {type: integer, description: The HTTP status.}
        status: {type: string, description: The name of the gRPC status code.}
        message: &text {type: string}
        details: {type: array, items: {type: object}, description: Messages of google.rpc with their "@type".}
    RestError:
      type: object
      required: [code, message]
      properties: {code: &integer {type: integer, format: int64}, message: *text}
    RestPeer:
      type: object
      required: [id, error, peername]
      properties:
        id: *text
        addresses: &texts {type: array, items: *text, nullable: true}
        cluster_peers: *texts
        cluster_peers_addresses: *texts
        version: *text
        commit: *text
        rpc_protocol_version: *text
        error: *text
        ipfs: {type: object, properties: {id: *text, addresses: *texts, error: *text}}
        peername: *text
    RestPin:
      type: object
      required: [cid, type, name, allocations]
      properties:
        replication_factor_min: *integer
        replication_factor_max: *integer
        name: *text
        mode: {type: string, enum: [recursive, direct]}
        shard_size: *integer
        user_allocations: *texts
        expire_at: &time {type: string, format: date-time, description: The year 1 means none.}
        metadata: &map {type: object, additionalProperties: *text, nullable: true}
        pin_update: &cid {type: string, nullable: true, description: A CID.}
        origins: *texts
        cid: *text
        type: {type: string, enum: [pin, meta-pin, clusterdag-pin, shard-pin]}
        allocations: *texts
        max_depth: *integer
        reference: *cid
        timestamp: *time
    RestStatus:
      type: object
      required: [cid, name, peer_map]
      properties:
        cid: *text
        name: *text
        allocations: *texts
        origins: *texts
        created: *time
        metadata: *map
        peer_map:
          type: object
          additionalProperties:
            type: object
            properties:
              peername: *text
              ipfs_peer_id: *text
              ipfs_peer_addresses: *texts
              status:
                type: string
                enum: [undefined, cluster_error, pin_error, unpin_error, pinned, pinning, unpinning, unpinned, remote, pin_queued,
                  unpin_queued, sharded, unexpectedly_unpinned]
              timestamp: *time
              error: *text
              attempt_count: *integer
              priority_pin: {type: boolean}
    RestAdded:
      type: object
      required: [name, cid]
      properties: {name: *text, cid: *cid, bytes: *integer, size: *integer, allocations: *texts}
    RestCollection:
      type: object
      properties:
        peer_map:
          type: object
          additionalProperties:
            type: object
            properties:
              peer: *text
              peername: *text
              keys: {type: array, nullable: true, items: {type: object, properties: {key: *cid, error: *text}}}
              error: *text
    RestGraph:
      type: object
      properties:
        cluster_id: *text
        id_to_peername: *map
        ipfs_links: {type: object, additionalProperties: *texts}
        cluster_links: {type: object, additionalProperties: *texts}
        cluster_trust_links: {type: object, additionalProperties: {type: boolean}}
        cluster_to_ipfs: *map
        leader: {type: string, description: Only in Raft mode.}
    RestMetrics:
      type: array
      items:
        type: object
        properties:
          name: *text
          peer: *text
          value: *text
          expire: &nanoseconds {type: integer, format: int64, description: Unix time in nanoseconds.}
          valid: {type: boolean}
          weight: *integer
          partitionable: {type: boolean}
          received_at: *nanoseconds
          triggered_at: {type: string, format: date-time, description: Only in alerts.}
    RestBandwidth:
      type: object
      nullable: true
      additionalProperties:
        type: object
        properties: {total_in: *integer, total_out: *integer, rate_in: {type: number}, rate_out: {type: number}}
paths:
  /id:
    get:
      operationId: RestGetId
      description: Describes the contacted peer.
      responses:
        200: {description: Success., content: {application/json: {schema: {$ref: '#/components/schemas/RestPeer'}}}}
  /version:
    get:
      operationId: RestGetVersion
      description: Returns the version of the cluster protocol.
      responses:
        200: {description: Success., content: {application/json: {schema: {type: object, properties: {version: *text}}}}}
  /peers:
    get:
      operationId: RestListPeers
      description: Describes all members.
      responses:
        200:
          description: One document a line. A later error is in the trailer X-Stream-Error.
          content: {application/json: {schema: {$ref: '#/components/schemas/RestPeer'}}}
        204: {description: The list is empty.}
    post:
      operationId: RestAddPeer
      description: Adds a peer.
      requestBody: {required: true, content: {application/json: {schema: {type: object, properties: {peer_id: *text}}}}}
      responses:
        200: {description: Success., content: {application/json: {schema: {$ref: '#/components/schemas/RestPeer'}}}}
  /peers/{peer}:
    delete:
      operationId: RestRemovePeer
      description: Drains and removes a peer of a Raft cluster.
      parameters:
        - {name: peer, in: path, required: true, schema: {type: string}, description: 'A peer ID.'}
        - {name: force, in: query, schema: {type: boolean}, description: 'Removes it without a drain.'}
      responses:
        204: {description: Success.}
  /allocations:
    get:
      operationId: RestListAllocations
      description: Lists the pinset.
      parameters:
        - {name: filter, in: query, schema: {type: string}, description: 'Types of pins, separated by commas.'}
      responses:
        200:
          description: One document a line. A later error is in the trailer X-Stream-Error.
          content: {application/json: {schema: {$ref: '#/components/schemas/RestPin'}}}
        204: {description: The list is empty.}
  /allocations/{hash}:
    get:
      operationId: RestGetAllocation
      description: Returns a pin.
      parameters:
        - &hash {name: hash, in: path, required: true, schema: {type: string}, description: 'A CID.'}
      responses:
        200: {description: Success., content: {application/json: {schema: {$ref: '#/components/schemas/RestPin'}}}}
  /pins:
    get:
      operationId: RestListStatuses
      description: Lists the statuses of pins.
      parameters:
        - &local {name: local, in: query, schema: {type: boolean}, description: 'Only on the contacted peer.'}
        - {name: filter, in: query, schema: {type: string}, description: 'Statuses, separated by commas.'}
        - {name: cids, in: query, schema: {type: string}, description: 'CIDs, separated by commas.'}
      responses:
        200:
          description: One document a line. A later error is in the trailer X-Stream-Error.
          content: {application/json: {schema: {$ref: '#/components/schemas/RestStatus'}}}
        204: {description: The list is empty.}
  /pins/recover:
    post:
      operationId: RestRecoverAll
      description: Queues all failed pins and unpins again.
      parameters: [*local]
      responses:
        200:
          description: One document a line. A later error is in the trailer X-Stream-Error.
          content: {application/json: {schema: {$ref: '#/components/schemas/RestStatus'}}}
        204: {description: The list is empty.}
  /pins/{hash}:
    get:
      operationId: RestGetStatus
      description: Returns the status of a CID on each peer.
      parameters: [*hash, *local]
      responses:
        200: {description: Success., content: {application/json: {schema: {$ref: '#/components/schemas/RestStatus'}}}}
    post:
      operationId: RestPin
      description: Pins a CID. Further parameters meta-KEY=VALUE set metadata.
      parameters:
        - *hash
        - &options
          - {name: name, in: query, schema: {type: string}, description: 'A label.'}
          - {name: mode, in: query, schema: {type: string, enum: [recursive, direct]}, description: 'Direct pins the root only.'}
          - {name: replication, in: query, schema: {type: integer}, description: 'Sets both factors; -1 for all peers.'}
          - {name: replication-min, in: query, schema: {type: integer}, description: 'The copies that it needs.'}
          - {name: replication-max, in: query, schema: {type: integer}, description: 'The copies that it gets if possible.'}
          - {name: user-allocations, in: query, schema: {type: string}, description: 'Peers to prefer, separated by commas.'}
          - {name: expire-at, in: query, schema: {type: string}, description: 'A time in RFC 3339.'}
          - {name: expire-in, in: query, schema: {type: string}, description: 'A duration such as 24h.'}
          - {name: pin-update, in: query, schema: {type: string}, description: 'The pinned CID that this one updates.'}
          - {name: origins, in: query, schema: {type: string}, description: 'Multiaddresses of providers, separated by commas.'}
          - {name: shard-size, in: query, schema: {type: integer}, description: 'The bytes of a shard.'}
      responses:
        200: {description: Success., content: {application/json: {schema: {$ref: '#/components/schemas/RestPin'}}}}
    delete:
      operationId: RestUnpin
      description: Unpins a CID.
      parameters:
        - *hash
        - &force {name: force, in: query, schema: {type: boolean}, description: 'Also unpins content that a site serves.'}
      responses:
        200: {description: Success., content: {application/json: {schema: {$ref: '#/components/schemas/RestPin'}}}}
  /pins/{hash}/recover:
    post:
      operationId: RestRecover
      description: Queues a failed pin or unpin again.
      parameters: [*hash, *local]
      responses:
        200: {description: Success., content: {application/json: {schema: {$ref: '#/components/schemas/RestStatus'}}}}
  /pins/{namespace}/{path}:
    post:
      operationId: RestPinPath
      description: Pins the CID that a path resolves to. Further parameters meta-KEY=VALUE set metadata.
      parameters:
        - &path
          - {name: namespace, in: path, required: true, schema: {type: string, enum: [ipfs, ipns, ipld]}, description: 'The kind of path.'}
          - {name: path, in: path, required: true, schema: {type: string}, description: 'A CID or name, and any further segments.'}
        - *options
      responses:
        200: {description: Success., content: {application/json: {schema: {$ref: '#/components/schemas/RestPin'}}}}
    delete:
      operationId: RestUnpinPath
      description: Unpins the CID that a path resolves to.
      parameters: [*path, *force]
      responses:
        200: {description: Success., content: {application/json: {schema: {$ref: '#/components/schemas/RestPin'}}}}
  /add:
    post:
      operationId: RestAdd
      description: Adds and pins files, directories or a CAR. Further parameters meta-KEY=VALUE set metadata.
      requestBody:
        required: true
        content: {multipart/form-data: {schema: {type: object, properties: {file: {type: array, items: {type: string, format: binary}}}}}}
      parameters:
        - *options
        - {name: format, in: query, schema: {type: string, enum: [unixfs, car, delta, piece]}, description: 'The format of the upload.'}
        - {name: base, in: query, schema: {type: string}, description: 'The CID of an earlier version, whose blocks a delta leaves out. New content inherits its placement rule.'}
        - {name: base-name, in: query, schema: {type: string}, description: 'Without base, the name of the pin whose placement rule new content inherits.'}
        - {name: upload, in: query, schema: {type: string}, description: 'The key that joins pieces and their delta.'}
        - {name: run, in: query, schema: {type: string}, description: 'The same text as in the call of ListKnownBlocks.'}
        - {name: trust-base, in: query, schema: {type: boolean}, description: 'Accept the last hashes of the base and the pieces.'}
        - {name: layout, in: query, schema: {type: string, enum: [balanced, trickle, unixfs-v0-2015, unixfs-v1-2025]}, description: 'The shape of the DAG, or an import profile.'}
        - {name: chunker, in: query, schema: {type: string}, description: 'Such as size-262144.'}
        - {name: hash, in: query, schema: {type: string}, description: 'By default sha2-256.'}
        - {name: cid-version, in: query, schema: {type: integer}, description: '0 or 1.'}
        - {name: raw-leaves, in: query, schema: {type: boolean}, description: 'By default with CID version 1.'}
        - {name: wrap-with-directory, in: query, schema: {type: boolean}, description: 'Puts the entries into a directory.'}
        - {name: shard, in: query, schema: {type: boolean}, description: 'Splits the content among peers.'}
        - {name: local, in: query, schema: {type: boolean}, description: 'Sends the blocks to the local IPFS daemon only.'}
        - {name: no-pin, in: query, schema: {type: boolean}, description: 'Stores the blocks without a pin.'}
        - {name: whole, in: query, schema: {type: boolean}, description: 'Refuses a CAR file that lacks blocks.'}
        - {name: progress, in: query, schema: {type: boolean}, description: 'Also reports the bytes that were read.'}
        - {name: progress-id, in: query, schema: {type: string}, description: 'A random ID for GetUploadProgress.'}
        - {name: stream-channels, in: query, schema: {type: boolean}, description: 'If false, responds with one array at the end.'}
      responses:
        200:
          description: One document a line, the root last. Only for a client that is known to read trailers is an error in X-Stream-Error.
          content:
            application/json:
              schema: {oneOf: [{$ref: '#/components/schemas/RestAdded'}, {type: array, items: {$ref: '#/components/schemas/RestAdded'}}]}
  /ipfs/gc:
    post:
      operationId: RestCollectGarbage
      description: Has the IPFS daemons collect garbage.
      parameters: [*local]
      responses:
        200: {description: Success., content: {application/json: {schema: {$ref: '#/components/schemas/RestCollection'}}}}
  /health:
    get:
      operationId: RestCheckHealth
      description: Responds while the API is served.
      security: []
      responses:
        204: {description: Success.}
  /health/graph:
    get:
      operationId: RestGetGraph
      description: Returns the connections among peers and among IPFS daemons.
      responses:
        200: {description: Success., content: {application/json: {schema: {$ref: '#/components/schemas/RestGraph'}}}}
  /health/alerts:
    get:
      operationId: RestListAlerts
      description: Lists expired metrics, the newest first.
      responses:
        200: {description: Success., content: {application/json: {schema: {$ref: '#/components/schemas/RestMetrics'}}}}
  /health/bandwidth:
    get:
      operationId: RestGetBandwidth
      description: Returns bytes and bytes per second for each libp2p protocol.
      responses:
        200: {description: Success., content: {application/json: {schema: {$ref: '#/components/schemas/RestBandwidth'}}}}
  /monitor/metrics:
    get:
      operationId: RestListMetricNames
      description: Lists the names of metrics.
      responses:
        200: {description: Success., content: {application/json: {schema: *texts}}}
  /monitor/metrics/{name}:
    get:
      operationId: RestListMetrics
      description: Returns the latest metric of each peer.
      parameters:
        - {name: name, in: path, required: true, schema: {type: string}, description: 'Such as freespace.'}
      responses:
        200: {description: Success., content: {application/json: {schema: {$ref: '#/components/schemas/RestMetrics'}}}}
  /token:
    post:
      operationId: RestCreateToken
      description: Returns a bearer token to a user with a configured password.
      parameters:
        - {name: expires-in, in: query, schema: {type: string}, description: 'A duration such as 12h. By default it never expires.'}
      responses:
        200: {description: Success., content: {application/json: {schema: {type: object, properties: {token: *text}}}}}
