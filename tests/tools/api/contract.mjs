// Reads services, messages and enums of the public API with their comments, from the descriptors that buf prints.
import { readFileSync } from 'node:fs';

const PACKAGE = 'ipfscluster.api.v1';
const CAUSES = 'ipfscluster/errors/v1/causes.proto';
const TABLE = 'protos/ipfscluster/api/v1/methods.json';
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
  const [services, types, table] = [[], new Map(), JSON.parse(readFileSync(TABLE, 'utf8'))];
  for (const file of image.file.filter((each) => each.package === PACKAGE)) {
    const comment = readComments(file);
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
      const rolesOf = (method) => ROLES[table[`${service.name}/${method.name}`]?.permission];
      const methods = service.method.map((method, j) => readMethod(method, comment(AT.service, i, AT.member, j), rolesOf(method)));
      services.push({ name: service.name, file: file.name, comment: comment(AT.service, i), methods });
    });
  }
  return { services: services.sort((a, b) => (a.name < b.name ? -1 : 1)), types: new Map([...types].sort()), causes: readCauses(image) };
}

function readComments(file) {
  const comments = new Map(file.sourceCodeInfo.location.map((at) => [String(at.path), at.leadingComments ?? '']));
  return (...path) => (comments.get(String(path)) ?? '').trim().replace(/\s+/g, ' ');
}

function readCauses(image) {
  const file = image.file.find((each) => each.name === CAUSES);
  const comment = readComments(file);
  const toCause = ({ name }, i) => ({ name: name.replace('ERROR_CAUSE_', ''), comment: comment(AT.enum, 0, AT.member, i) });
  return file.enumType[0].value.map(toCause).slice(1);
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
  if (!rule || !comment || !roles) {
    throw new Error(`${method.name} needs a comment, an HTTP rule, and in ${TABLE} one of the permissions ${Object.keys(ROLES)}`);
  }
  const verb = ['get', 'post', 'put', 'patch', 'delete'].find((each) => rule[each]);
  const [input, output] = [shortName(method.inputType), shortName(method.outputType)];
  return { ...method, comment, input, output, rule, verb, path: rule[verb], roles };
}
