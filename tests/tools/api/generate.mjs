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

const contract = readContract(await json(process.stdin));
const rest = parse(readFileSync('services/gateway/Rest/openapi.yaml', 'utf8'), { maxAliasCount: -1 });
for (const operation of Object.values(rest.paths).flatMap(Object.values)) {
  operation.tags = ['REST'];
  operation.parameters = operation.parameters?.flat();
  operation.responses.default = { $ref: '#/components/responses/RestError' };
}
const openapi = `${format(addMethods(rest, contract), 4)}\n`;
await SwaggerParser.validate(JSON.parse(openapi), { resolve: { external: false } });

const files = { 'services/gateway/PublicApi/openapi.json': openapi, 'docs/api-reference.md': formatReference(contract) };
for (const [path, text] of Object.entries(files)) {
  if (process.argv[2] !== '--check') {
    writeFileSync(path, text);
  } else if (readFileSync(path, 'utf8') !== text) {
    console.error(`${path} is stale: run tests/tools/api-reference`);
    process.exitCode = 1;
  }
}
