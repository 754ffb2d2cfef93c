// Writes the generated files, or with --check compares them. The descriptors come on standard input.
import { readFileSync, writeFileSync } from 'node:fs';
import { json } from 'node:stream/consumers';
import SwaggerParser from '@apidevtools/swagger-parser';
import { parse } from 'yaml';
import { readContract } from './contract.mjs';
import { addMethods } from './openapi.mjs';
import { formatReference } from './reference.mjs';

// Below the given depth a value takes one line: an operation's member, or a schema's.
function format(value, depth, indent = '') {
  if (depth === 0 || typeof value !== 'object' || Array.isArray(value)) return JSON.stringify(value);
  const members = Object.entries(value).filter(([, member]) => member !== undefined);
  const lines = members.map(([key, member]) => `${indent}  ${JSON.stringify(key)}: ${format(member, depth - 1, `${indent}  `)}`);
  return `{\n${lines.join(',\n')}\n${indent}}`;
}

function readSource(folder, error, complete = () => {}) {
  const source = parse(readFileSync(`services/gateway/${folder}/openapi.yaml`, 'utf8'), { maxAliasCount: -1 });
  complete(source);
  for (const operation of Object.values(source.paths).flatMap(Object.values)) {
    operation.tags = source.tags?.map((tag) => tag.name);
    operation.parameters = operation.parameters?.flat();
    operation.responses.default = { $ref: `#/components/responses/${error}` };
  }
  return source;
}

// Viewers show a summary in their lists, and generated clients look for the response to a client's mistake.
function addCommonParts(document) {
  document.info.license = { name: 'MIT OR Apache-2.0', url: 'https://spdx.org/licenses/MIT.html' };
  for (const operation of Object.values(document.paths).flatMap(Object.values)) {
    operation.summary = operation.description.split(/\.(?: |$)/)[0];
    operation.responses['4XX'] = operation.responses.default;
  }
  return document;
}

// The other ports have files of their own, because their paths collide with those of the REST API.
function readOtherPort(folder, rest, sharedPaths) {
  return readSource(folder, 'Error', (source) => {
    source.security = rest.security;
    source.components.securitySchemes = rest.components.securitySchemes;
    for (const path of sharedPaths) source.paths[path] = structuredClone(rest.paths[path]);
  });
}

const contract = readContract(await json(process.stdin));
const rest = readSource('Rest', 'RestError');
const documents = {
  'openapi-pinning.json': readOtherPort('PinningService', rest, ['/health', '/token']),
  'openapi-proxy.json': readOtherPort('IpfsProxy', rest, []),
  'openapi.json': addMethods(rest, contract),
};
const files = { 'docs/reference/api.md': formatReference(contract) };
for (const [name, document] of Object.entries(documents)) {
  const text = `${format(addCommonParts(document), 4)}\n`;
  await SwaggerParser.validate(JSON.parse(text), { resolve: { external: false } });
  files[`services/gateway/PublicApi/${name}`] = text;
}
for (const [path, text] of Object.entries(files)) {
  if (process.argv[2] !== '--check') {
    writeFileSync(path, text);
  } else if (readFileSync(path, 'utf8') !== text) {
    console.error(`${path} is stale: run tests/tools/api-reference`);
    process.exitCode = 1;
  }
}
