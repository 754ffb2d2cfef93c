// Turns the OpenAPI file on standard input into TypeScript types, so that tsc checks each call against the public API.
import { json } from 'node:stream/consumers';

const { paths, components } = await json(process.stdin);

// The gateway writes default values. Only messages can be absent, and times and durations are messages.
function isMessage(schema) {
  const target = components.schemas[typeOf(schema)];
  return target ? !target.enum : schema.format === 'date-time' || schema.pattern?.endsWith('s$');
}

function typeOf(schema) {
  if (schema.$ref) return schema.$ref.split('/').at(-1);
  if (schema.allOf) return typeOf(schema.allOf[0]);
  if (schema.enum) return schema.enum.map((value) => `'${value}'`).join(' | ');
  if (schema.items) return `Array<${typeOf(schema.items)}>`;
  if (schema.additionalProperties) return `Record<string, ${typeOf(schema.additionalProperties)}>`;
  if (schema.type === 'object') return objectOf(Object.entries(schema.properties ?? {}));
  return schema.type === 'integer' ? 'number' : (schema.type ?? 'unknown');
}

const objectOf = (fields) => `{ ${fields.map(([name, field]) => `'${name}'${isMessage(field) ? '?' : ''}: ${typeOf(field)};`).join(' ')} }`;
const bodyOf = (part) => typeOf(part?.content?.['application/json']?.schema ?? {});

for (const [name, schema] of Object.entries(components.schemas)) {
  if (!/^Rest[A-Z]/.test(name)) console.log(`export type ${name} = ${typeOf(schema)};`);
}
console.log('export interface Methods {');
for (const { tags, operationId, parameters = [], requestBody, responses } of Object.values(paths).flatMap(Object.values)) {
  if (!tags[0].endsWith('Service')) continue;
  const request = `${objectOf(parameters.map(({ name, schema }) => [name, schema]))} & ${bodyOf(requestBody)}`;
  console.log(`  '${tags[0]}/${operationId}': { request: ${request}; response: ${bodyOf(responses[200])} };`);
}
console.log('}');
