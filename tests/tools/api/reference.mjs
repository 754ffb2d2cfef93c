// Formats the public API as one page of Markdown.
const escapeText = (text) => text.replace(/[|<*[\\]/g, '\\$&');
const link = (name) => `[${name}](#${name.toLowerCase().replaceAll('.', '')})`;
const table = (head, rows) => rows.length > 0 && [head, head.map(() => '---'), ...rows].map((row) => `| ${row.join(' | ')} |`).join('\n');

// A comment that only names the method, as in "The request of GetCaller.", tells the reader of that method nothing.
const formatRequestComment = ({ comment }) => comment && !/^The request of \w+\.$/.test(comment) && `**Request:** ${escapeText(comment)}`;

const INTRODUCTION = `# API reference

The package \`ipfscluster.api.v1\`, as gRPC and JSON. \`tests/tools/api-reference\` generates this page from the protos.
Each peer serves the same as an OpenAPI file at \`/api/v1/openapi.json\`, together with the REST API of v1.1.6.
Beside it, \`openapi-pinning.json\` describes the Pinning Service API and \`openapi-proxy.json\` the IPFS proxy.

In JSON, names are in camel case (\`pageToken\`), 64-bit integers are strings, bytes are base64, a Timestamp is RFC 3339 and a Duration is
written \`"1.5s"\`. Fields that are neither in the path nor in the body go into the query.`;

const CAUSES = `## Causes of errors

The first detail of every error is a \`google.rpc.ErrorInfo\` with the domain \`ipfscluster\`. Its \`reason\` is one of these causes, or the
name of the status code if none applies. Let programs decide by the cause, because a message may be reworded. Later releases may add
causes. ([proto](../../protos/ipfscluster/errors/v1/causes.proto))`;

export function formatReference({ services, types, causes }) {
  const typeLink = (name) => (types.has(name) ? link(name) : name.replace('google.protobuf.', ''));
  const fieldRow = ({ name, type, shape, comment }) => [`\`${name}\``, (shape && `${shape} of `) + typeLink(type), escapeText(comment)];
  const formatMethod = (method) => [
    `### ${method.name}`,
    `\`${method.verb.toUpperCase()} ${method.path}\` ${method.clientStreaming ? 'takes a stream of requests and ' : ''}returns ` +
      `${method.serverStreaming ? 'a stream of ' : ''}${typeLink(method.output)}. Roles: ${method.roles}.`,
    escapeText(method.comment),
    formatRequestComment(types.get(method.input)),
    table(['Request', 'Type', 'Meaning'], types.get(method.input).fields.map(fieldRow)),
  ];
  const formatType = ([name, { comment, fields, values }]) => [
    `### ${name}`,
    escapeText(comment),
    values
      ? table(['Value', 'Meaning'], values.map((value) => [`\`${value.name}\``, escapeText(value.comment)]))
      : table(['Field', 'Type', 'Meaning'], fields.map(fieldRow)) || 'No fields.',
  ];
  const linked = new Set([
    ...services.flatMap((service) => service.methods.map((method) => method.output)),
    ...[...types.values()].flatMap(({ fields = [] }) => fields.map((field) => field.type)),
  ]);
  const blocks = [
    INTRODUCTION,
    table(['Service', 'Methods'], services.map(({ name, methods }) => [link(name), methods.map((each) => link(each.name)).join(', ')])),
    services.map(({ name, comment, file, methods }) => [
      `## ${name}`,
      `${escapeText(comment)} ([proto](../../protos/${file}))`,
      methods.map(formatMethod),
    ]),
    CAUSES,
    table(['Cause', 'Meaning'], causes.map(({ name, comment }) => [`\`${name}\``, escapeText(comment)])),
    '## Types',
    [...types].filter(([name]) => linked.has(name)).map(formatType),
  ];
  return `${blocks.flat(Infinity).filter(Boolean).join('\n\n')}\n`;
}
