import type { CreatePinRequest, PinOptions } from '../api/schema';

/** Joins an item with the form, which outranks the list. Only its name does not, since it is for the items that have none. */
export function withOptions({ cid, options: listed }: CreatePinRequest, form: PinOptions) {
  const { minCopies, maxCopies } = form.minCopies || form.maxCopies ? form : (listed ?? form);
  const options = {
    ...form,
    minCopies,
    maxCopies,
    name: listed?.name || form.name,
    metadata: { ...listed?.metadata, ...form.metadata },
    expireTime: form.expireTime ?? listed?.expireTime,
    origins: [...(listed?.origins ?? []), ...form.origins],
    direct: listed?.direct,
  };
  // A pin that exists is treated as by an upload of its content.
  return { cid, options, onlyStrengthen: true };
}

/** Writes pins as a list that the peer reads back with all their options. */
export function formatPinList(pins: CreatePinRequest[]) {
  const toLine = ({ cid, options }: CreatePinRequest) => {
    const { name, direct, minCopies, maxCopies, expireTime, metadata = {}, origins = [] } = options ?? {};
    const mode = direct ? 'direct' : undefined;
    const fields = { name, mode, minCopies, maxCopies, expireTime, metadata, origins };
    const given = Object.entries(fields).filter(([, value]) => (typeof value === 'object' ? Object.keys(value).length > 0 : value));
    return { cid, ...Object.fromEntries(given) };
  };
  const lines = pins.map(toLine);
  const isPlain = lines.every((line) => Object.keys(line).length === 1 && !/[\s,;|]/.test(line.cid));
  return lines.map((line) => (isPlain ? line.cid : JSON.stringify(line))).join('\n');
}
