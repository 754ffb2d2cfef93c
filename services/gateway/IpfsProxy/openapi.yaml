# The source of the OpenAPI file for port 9095. tests/tools/api-reference gives each operation its error response.
openapi: 3.0.3
info:
  title: IPFS proxy of Cluster.Micro
  version: v0
  description: The commands that the cluster executes. All other requests are forwarded to the RPC API of the IPFS daemon.
servers: [{url: '{peer}', variables: {peer: {default: 'http://127.0.0.1:9095'}}}]
components:
  responses:
    Error:
      description: An error.
      content:
        application/json:
          schema: {type: object, properties: {Message: &text {type: string}, Code: &integer {type: integer, format: int64}, Type: *text}}
paths:
  /api/v0/pin/add:
    post:
      operationId: Pin
      description: Adds pins to the pinset, and waits until each has a copy.
      parameters:
        - {name: arg, in: query, schema: &texts {type: array, items: *text}, description: 'CIDs or paths.'}
        - {name: recursive, in: query, schema: &flag {type: boolean}, description: 'If false, pins the root only.'}
        - {name: name, in: query, schema: *text, description: 'A label.'}
      responses: &pins
        200: {description: The CIDs., content: {application/json: {schema: {type: object, properties: {Pins: *texts}}}}}
  /api/v0/pin/rm:
    post:
      operationId: Unpin
      description: Removes pins from the pinset.
      parameters: [{name: arg, in: query, schema: *texts, description: 'CIDs or paths.'}]
      responses: *pins
  /api/v0/pin/update:
    post:
      operationId: UpdatePin
      description: Pins a new version with the options of the old one.
      parameters:
        - {name: arg, in: query, required: true, schema: *texts, description: 'The old CID or path, then the new one.'}
        - {name: unpin, in: query, schema: *flag, description: 'If false, keeps the old pin.'}
      responses: *pins
  /api/v0/pin/ls:
    post:
      operationId: ListPins
      description: Lists the pinset.
      parameters:
        - {name: arg, in: query, schema: *texts, description: 'Only these CIDs or paths.'}
        - {name: type, in: query, schema: {type: string, enum: [all, recursive, direct, indirect]}, description: 'None is indirect.'}
        - {name: name, in: query, schema: *text, description: 'Filters by name.'}
        - {name: names, in: query, schema: *flag, description: 'Includes the names.'}
        - {name: stream, in: query, schema: *flag, description: 'Sends one pin a line.'}
      responses:
        200:
          description: A pin on each line, or all by their CIDs.
          content:
            application/json:
              schema:
                oneOf:
                  - &listed {type: object, required: [Type], properties: {Cid: *text, Name: *text, Type: *text}}
                  - {type: object, required: [Keys], properties: {Keys: {type: object, additionalProperties: *listed}}}
  /api/v0/add:
    post:
      operationId: Add
      description: Adds and pins files. Takes further options of "ipfs add", and those of POST /add in the REST API.
      requestBody: &files
        required: true
        content: {multipart/form-data: {schema: {type: object, properties: {file: {type: array, items: {type: string, format: binary}}}}}}
      parameters:
        - {name: cid-version, in: query, schema: *integer, description: '0 or 1.'}
        - {name: wrap-with-directory, in: query, schema: *flag, description: 'Puts the entries into a directory.'}
        - {name: progress, in: query, schema: *flag, description: 'Also reports the bytes that were read.'}
      responses:
        200:
          description: One document a line, the root last. Only for a client that is known to read trailers is an error in X-Stream-Error.
          content: {application/json: {schema: {type: object, properties: {Name: *text, Hash: *text, Bytes: *integer, Size: *text}}}}
  /api/v0/block/put:
    post:
      operationId: PutBlock
      description: Stores blocks. Further options go to the IPFS daemon.
      requestBody: *files
      parameters: &pin [{name: pin, in: query, schema: *flag, description: 'Adds them to the cluster.'}]
      responses:
        200:
          description: One block a line.
          content: {application/json: {schema: {type: object, properties: {Key: *text, Size: *integer}}}}
  /api/v0/dag/put:
    post:
      operationId: PutDag
      description: Stores DAG nodes. Further options go to the IPFS daemon.
      requestBody: *files
      parameters: *pin
      responses:
        200:
          description: One node a line.
          content:
            application/json: {schema: {type: object, properties: {Cid: &link {type: object, nullable: true, properties: {/: *text}}}}}
  /api/v0/dag/import:
    post:
      operationId: ImportDag
      description: Stores the blocks of CAR files, and adds their roots to the cluster.
      requestBody: *files
      parameters: [{name: pin-roots, in: query, schema: *flag, description: 'If false, only the IPFS daemon gets the blocks.'}]
      responses:
        200:
          description: One root a line.
          content:
            application/json: {schema: {type: object, properties: {Root: {type: object, properties: {Cid: *link, PinErrorMsg: *text}}}}}
  /api/v0/repo/stat:
    post:
      operationId: GetSpace
      description: Sums the space of all peers that respond.
      responses:
        200:
          description: Only the first two members have values.
          content:
            application/json:
              schema:
                type: object
                properties: {RepoSize: *integer, StorageMax: *integer, NumObjects: *integer, RepoPath: *text, Version: *text}
  /api/v0/repo/gc:
    post:
      operationId: CollectGarbage
      description: Collects garbage on all peers.
      responses:
        200:
          description: One removed block a line.
          content: {application/json: {schema: {type: object, properties: {Key: *link, Error: *text}}}}
