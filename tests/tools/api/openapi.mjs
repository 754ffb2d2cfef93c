// Adds the methods of the public API to an OpenAPI document, in the JSON form that the gateway gives them.
const SCALARS = {
  string: { type: 'string' },
  bytes: { type: 'string', format: 'byte' },
  bool: { type: 'boolean' },
  double: { type: 'number', format: 'double' },
  int32: { type: 'integer', format: 'int32' },
  sint32: { type: 'integer', format: 'int32' },
  uint32: { type: 'integer', format: 'int64', minimum: 0 },
  int64: { type: 'string', format: 'int64', pattern: '^-?[0-9]+$' },
  uint64: { type: 'string', pattern: '^[0-9]+$' },
  'google.protobuf.Duration': { type: 'string', pattern: '^-?[0-9]+(\\.[0-9]+)?s$' },
  'google.protobuf.Empty': { type: 'object', properties: {} },
  'google.protobuf.FieldMask': { type: 'string' },
  'google.protobuf.Timestamp': { type: 'string', format: 'date-time' },
};

const schemaOf = (type) => SCALARS[type] ?? { $ref: `#/components/schemas/${type}` };
const describe = (description) => (description ? { description } : {});

// The only operation that is no method: browsers post forms and files, not messages.
const BINARY = { type: 'string', format: 'binary' };
const SIGNED_UPLOAD = {
  tags: ['UploadService'],
  operationId: 'Upload',
  description:
    'Adds and pins files through a URL from CreateUploadUrl. It takes no credentials, and pages of any origin may call it. ' +
    'PUT works like POST.',
  security: [],
  parameters: [
    { name: 'secret', in: 'query', required: true, description: 'The signed part of the URL.', schema: SCALARS.string },
    { name: 'filename', in: 'query', description: 'The name of the file, if the body is not a form.', schema: SCALARS.string },
  ],
  requestBody: {
    required: true,
    content: {
      'multipart/form-data': { schema: { type: 'object', properties: { file: { type: 'array', items: BINARY } } } },
      'application/octet-stream': { schema: BINARY },
    },
  },
  responses: {
    200: { description: 'Success.', content: { 'application/json': { schema: schemaOf('AddResponse') } } },
    default: { $ref: '#/components/responses/ApiError' },
  },
};

export function addMethods(document, { services, types }) {
  for (const service of services) {
    document.tags.push({ name: service.name, description: service.comment });
    for (const method of service.methods) {
      document.paths[method.path] ??= {};
      document.paths[method.path][method.verb] = { tags: [service.name], ...operation(method, types) };
    }
  }

  document.paths['/api/v1/upload'] = { post: SIGNED_UPLOAD };

  // Most requests become parameters, so only the types that something refers to get a schema.
  const { schemas } = document.components;
  const addSchemas = (user) => {
    for (const [, name] of JSON.stringify(user).matchAll(/#\/components\/schemas\/([\w.]+)/g)) {
      if (schemas[name]) continue;
      if (!types.has(name)) throw new Error(`the JSON form of ${name} is unknown: add it to SCALARS`);
      schemas[name] = typeSchema(types.get(name));
      addSchemas(schemas[name]);
    }
  };
  addSchemas(document.paths);
  return document;
}

function fieldSchema({ type, shape }) {
  if (shape === 'map') return { type: 'object', additionalProperties: schemaOf(type) };
  return shape === 'list' ? { type: 'array', items: schemaOf(type) } : schemaOf(type);
}

function typeSchema({ comment, fields, values }) {
  if (values) {
    const meanings = values.filter((value) => value.comment).map((value) => `\n- ${value.name}: ${value.comment}`);
    return { type: 'string', ...describe(comment + meanings.join('')), enum: values.map((value) => value.name) };
  }
  const properties = fields.map((field) => {
    const schema = fieldSchema(field);
    return [field.jsonName, { ...(schema.$ref && field.comment ? { allOf: [schema] } : schema), ...describe(field.comment) }];
  });
  return { type: 'object', ...describe(comment), properties: Object.fromEntries(properties) };
}

function parameters(fields, method, types, prefix = '') {
  return fields.flatMap((field) => {
    const common = { ...describe(field.comment), schema: fieldSchema(field) };
    const [name, nested] = [prefix + field.name, types.get(field.type)?.fields];
    if (method.path.includes(`{${name}}`)) return [{ name, in: 'path', required: true, ...common }];
    if (nested) return field.shape ? [] : parameters(nested, method, types, `${name}.`);
    if (['*', name.split('.')[0]].includes(method.rule.body)) return [];
    const style = field.shape === 'map' ? { style: 'deepObject', explode: true } : {};
    return [{ name: prefix + field.jsonName, in: 'query', ...style, ...common }];
  });
}

function response(method) {
  const schema = schemaOf(method.output);
  if (method.rule.responseBody) {
    return { description: 'The bytes, with the media type of the file.', content: { '*/*': { schema: BINARY } } };
  }
  if (!method.serverStreaming) return { description: 'Success.', content: { 'application/json': { schema } } };
  const line = { type: 'object', properties: { result: schema, error: schemaOf('ApiError') } };
  return {
    description: 'One document a line, or one result an event. An error ends the stream.',
    content: { 'application/x-ndjson': { schema: line }, 'text/event-stream': { schema: { type: 'string' } } },
  };
}

function operation(method, types) {
  const { fields } = types.get(method.input);
  const body = method.rule.body === '*' ? { type: method.input } : fields.find((field) => field.name === method.rule.body);
  const mediaType = method.clientStreaming ? 'application/x-ndjson' : 'application/json';
  return {
    operationId: method.name,
    description: `${method.comment} Roles: ${method.roles}.`,
    parameters: parameters(fields, method, types),
    requestBody: body && { content: { [mediaType]: { schema: fieldSchema(body) } } },
    responses: { 200: response(method), default: { $ref: '#/components/responses/ApiError' } },
  };
}
