// Writes a CAR file of DAG-CBOR blocks, each of which links to the one before, as the entries of a log do.
//   node chain.mjs BLOCKS
import { createHash, randomBytes } from 'node:crypto';

// All bytes are written as hexadecimal text. Each section is shorter than 128 bytes, so its length takes one byte.
const [CID_PREFIX, LINK, NULL, PAIR, SIXTEEN_BYTES] = ['01711220', 'd82a582500', 'f6', '82', '50'];
const section = (hex) => Buffer.from([hex.length / 2, ...Buffer.from(hex, 'hex')]);
const text = (value) => Buffer.from([0x60 + value.length, ...Buffer.from(value)]).toString('hex');

const sections = [];
let last = NULL;
while (sections.length < Number(process.argv[2])) {
  const block = PAIR + SIXTEEN_BYTES + randomBytes(16).toString('hex') + last;
  const cid = CID_PREFIX + createHash('sha256').update(block, 'hex').digest('hex');
  sections.push(section(cid + block));
  last = LINK + cid;
}
process.stdout.write(Buffer.concat([section(`a2${text('roots')}81${last}${text('version')}01`), ...sections]));
