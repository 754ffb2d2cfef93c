// Builds requests from the OpenAPI file of a peer, and compares the responses with it.
import assert from 'node:assert/strict';
import Ajv from 'ajv';
import addFormats from 'ajv-formats';
import { callPinningService, callProxy } from './other-ports.mjs';
import { callAll } from './scenario.mjs';

const SCENARIOS = { 'openapi.json': callAll, 'openapi-pinning.json': callPinningService, 'openapi-proxy.json': callProxy };

const peer = new URL(process.argv[2]);
const [fileName = 'openapi.json', server = peer] = process.argv.slice(3);
const authorization = `Basic ${btoa(`${peer.username}:${peer.password}`)}`;

// Clients must tolerate unknown members. Here they mean that the file is incomplete.
const close = (_, value) => (value?.type === 'object' && value.properties ? { additionalProperties: false, ...value } : value);
const file = await (await fetch(`${peer.origin}/api/v1/${fileName}`)).text();
const { paths, components } = JSON.parse(file.replaceAll('"#/', '"openapi.json#/'), close);
const operations = Object.entries(paths).flatMap(([path, item]) => Object.entries(item).map(([verb, rest]) => ({ path, verb, ...rest })));
const uncalled = new Set(operations.map((operation) => operation.operationId));
const ajv = addFormats(new Ajv({ strict: false, validateSchema: false })).addSchema({ components }, 'openapi.json');

function check(schema, value, id) {
  assert.ok(ajv.validate(schema, value), `${id}: ${JSON.stringify(ajv.errors)} in ${JSON.stringify(value)}`);
}

function send(operation, fields) {
  const { form, key, ...rest } = fields;
  const query = new URLSearchParams();
  for (const { name, schema, style, in: place } of (operation.parameters ?? []).filter((parameter) => parameter.name in fields)) {
    check(schema, fields[name], operation.operationId);
    if (style === 'deepObject') Object.entries(fields[name]).forEach(([key, value]) => query.append(`${name}[${key}]`, value));
    else if (place === 'query') [fields[name]].flat().forEach((value) => query.append(name, value));
    delete rest[name];
  }
  const [type, body] = Object.entries((!form && operation.requestBody?.content) || {})[0] ?? [];
  check(body?.schema ?? { maxProperties: 0 }, rest, operation.operationId);
  return fetch(`${new URL(server).origin}${operation.path.replace(/{(\w+)}/g, (_, name) => fields[name])}?${query}`, {
    method: operation.verb.toUpperCase(),
    headers: { authorization: key ? `Bearer ${key}` : authorization, ...(type && { 'content-type': type }) },
    body: form ?? (body && JSON.stringify(rest)),
    signal: AbortSignal.timeout(60_000),
  });
}

async function readLines(response, endless) {
  let text = '';
  for await (const part of response.body?.pipeThrough(new TextDecoderStream()) ?? []) {
    text += part;
    if (endless && text.endsWith('\n')) break;
  }
  return text.split('\n').filter((line) => line.trim());
}

// Returns the last document of the response.
async function call(id, fields = {}, { fails = false, endless = false } = {}) {
  const operation = operations.find((each) => each.operationId === id) ?? assert.fail(`${id} is not in the file`);
  const response = await send(operation, fields);
  const lines = await readLines(response, endless);
  assert.equal(response.status in operation.responses, !fails, `${id}: status ${response.status}: ${lines}`);
  uncalled.delete(id);
  const { content } = operation.responses[response.status] ?? components.responses[operation.responses.default.$ref.split('/').pop()];
  if (!content) return assert.deepEqual(lines, [], id);
  const type = '*/*' in content ? '*/*' : response.headers.get('content-type').split(';')[0];
  assert.ok(content[type] && lines.length > 0, `${id}: ${lines.length} lines of ${type}`);
  const documents = lines.map((line) => (type.endsWith('json') ? JSON.parse(line) : line));
  documents.forEach((document) => check(content[type].schema, document, id));
  return documents.at(-1);
}

await SCENARIOS[fileName](call, server);
assert.equal(uncalled.size, 0, `add calls to tests/tools/api/scenario.mjs: ${[...uncalled]}`);
console.log(`${operations.length} operations respond as described`);
