// Reads services, messages and enums of the public API with their comments, from the descriptors that buf prints.
import { readdirSync, readFileSync } from 'node:fs';

const PACKAGE = 'ipfscluster.api.v1';
const HANDLERS = 'services/gateway/PublicApi';
const ROLES = {
  Authenticated: 'all',
  ReadOwnPins: 'all',
  ReadCluster: 'admin, read',
  ReadPins: 'admin, read',
  WritePins: 'admin, pin',
  Admin: 'admin',
};

// Comments are addressed by the field numbers of descriptor.proto.
const AT = { message: 4, enum: 5, service: 6, member: 2, nestedMessage: 3, nestedEnum: 4 };

const shortName = (name) => name.replace(`.${PACKAGE}.`, '').replace(/^\./, '');
const typeOf = (field) => (field.typeName ? shortName(field.typeName) : field.type.replace('TYPE_', '').toLowerCase());

export function readContract(image) {
  const [services, types, roles] = [[], new Map(), readRoles()];
  for (const file of image.file.filter((each) => each.package === PACKAGE)) {
    const comments = new Map(file.sourceCodeInfo.location.map((at) => [String(at.path), at.leadingComments ?? '']));
    const comment = (...path) => (comments.get(String(path)) ?? '').trim().replace(/\s+/g, ' ');
    const addEnum = (type, prefix, path) => {
      const values = type.value.map(({ name }, i) => ({ name, comment: comment(...path, AT.member, i) }));
      types.set(prefix + type.name, { comment: comment(...path), values });
    };
    const addMessage = (type, prefix, path) => {
      if (type.options?.mapEntry) return;
      const fields = (type.field ?? []).map((field, i) => readField(field, type, comment(...path, AT.member, i)));
      types.set(prefix + type.name, { comment: comment(...path), fields });
      type.nestedType?.forEach((nested, i) => addMessage(nested, `${prefix}${type.name}.`, [...path, AT.nestedMessage, i]));
      type.enumType?.forEach((nested, i) => addEnum(nested, `${prefix}${type.name}.`, [...path, AT.nestedEnum, i]));
    };
    file.messageType?.forEach((type, i) => addMessage(type, '', [AT.message, i]));
    file.enumType?.forEach((type, i) => addEnum(type, '', [AT.enum, i]));
    file.service?.forEach((service, i) => {
      const methods = service.method.map((method, j) => readMethod(method, comment(AT.service, i, AT.member, j), roles));
      services.push({ name: service.name, file: file.name, comment: comment(AT.service, i), methods });
    });
  }
  return { services: services.sort((a, b) => (a.name < b.name ? -1 : 1)), types: new Map([...types].sort()) };
}

function readField(field, message, comment) {
  const entry = message.nestedType?.find((nested) => nested.options?.mapEntry && field.typeName?.endsWith(`.${nested.name}`));
  const rivals = message.field.filter((other) => field.oneofIndex !== undefined && other.oneofIndex === field.oneofIndex);
  const others = rivals.filter((other) => other !== field).map((other) => other.jsonName);
  return {
    name: field.name,
    jsonName: field.jsonName,
    type: typeOf(entry?.field[1] ?? field),
    shape: entry ? 'map' : field.label === 'LABEL_REPEATED' ? 'list' : '',
    comment: others.length > 0 ? `${comment} Excludes ${others.join(', ')}.`.trim() : comment,
  };
}

function readMethod(method, comment, roles) {
  const rule = method.options?.['[google.api.http]'];
  if (!rule || !comment || !roles.get(method.name)) {
    throw new Error(`${method.name} needs a comment, an HTTP rule, and in ${HANDLERS} one of the permissions ${Object.keys(ROLES)}`);
  }
  const verb = ['get', 'post', 'put', 'patch', 'delete'].find((each) => rule[each]);
  const [input, output] = [shortName(method.inputType), shortName(method.outputType)];
  return { ...method, comment, input, output, rule, verb, path: rule[verb], roles: roles.get(method.name) };
}

function readRoles() {
  const sources = readdirSync(HANDLERS, { recursive: true }).filter((name) => name.endsWith('.cs'));
  const text = sources.map((name) => readFileSync(`${HANDLERS}/${name}`, 'utf8')).join('');
  return new Map([...text.matchAll(/\[nameof\((\w+)\)\] = Permission\.(\w+)/g)].map(([, method, name]) => [method, ROLES[name]]));
}
