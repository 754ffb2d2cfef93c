# The source of the OpenAPI file for port 9097. tests/tools/api-reference gives each operation its error response.
openapi: 3.0.3
info:
  title: Pinning Service API of Cluster.Micro
  version: 1.0.0
servers: [{url: '{peer}', variables: {peer: {default: 'http://127.0.0.1:9097'}}}]
components:
  responses:
    Error:
      description: An error.
      content:
        application/json:
          schema: {type: object, properties: {error: {type: object, properties: {reason: &text {type: string}, details: *text}}}}
  schemas:
    Pin:
      type: object
      required: [cid]
      properties:
        cid: *text
        name: {type: string, maxLength: 255}
        origins: &addresses {type: array, items: *text, description: Multiaddresses of IPFS daemons.}
        meta: {type: object, additionalProperties: *text}
    PinStatus:
      type: object
      required: [requestid, status, created, pin, delegates]
      properties:
        requestid: *text
        status: {type: string, enum: [queued, pinning, pinned, failed]}
        created: &time {type: string, format: date-time}
        pin: &pin {$ref: '#/components/schemas/Pin'}
        delegates: *addresses
        info: {type: object, properties: {source: *text, status_details: *text}}
paths:
  /pins:
    get:
      operationId: ListRequests
      description: Lists requests, the newest first. Without cid, name, meta and status, only pinned ones.
      parameters:
        - {name: cid, in: query, schema: *text, description: 'CIDs, separated by commas.'}
        - {name: name, in: query, schema: *text, description: 'The name, or a part of it.'}
        - {name: match, in: query, schema: {type: string, enum: [exact, iexact, partial, ipartial]}, description: 'An i ignores case.'}
        - {name: status, in: query, schema: *text, description: 'Statuses, separated by commas.'}
        - {name: meta, in: query, schema: *text, description: 'A JSON object with entries that must all match; or meta[KEY]=VALUE.'}
        - {name: before, in: query, schema: *time, description: 'Only older ones; leads to the next page.'}
        - {name: after, in: query, schema: *time, description: 'Only newer ones.'}
        - {name: limit, in: query, schema: {type: integer, maximum: 1000}, description: 'The size of the page.'}
      responses:
        200:
          description: A page, and the number of all matches.
          content:
            application/json:
              schema:
                type: object
                properties: {count: {type: integer}, results: {type: array, items: &status {$ref: '#/components/schemas/PinStatus'}}}
    post:
      operationId: CreateRequest
      description: Requests a pin.
      requestBody: &body {required: true, content: {application/json: {schema: *pin}}}
      responses: {202: &request {description: The request., content: {application/json: {schema: *status}}}}
  /pins/{requestid}:
    get:
      operationId: GetRequest
      description: Returns a request.
      parameters: &id [{name: requestid, in: path, required: true, schema: *text, description: 'Its ID, or a CID for its newest request.'}]
      responses: {200: *request}
    post:
      operationId: ReplaceRequest
      description: Makes a new request and removes this one, as one change.
      parameters: *id
      requestBody: *body
      responses: {202: *request}
    delete:
      operationId: DeleteRequest
      description: Removes a request. Content is unpinned with its last one.
      parameters: *id
      responses: {202: {description: Success.}}
