// Calls every operation of the Pinning Service API and of the IPFS proxy, and leaves the pinset as it was.
const FAILS = { fails: true };

function createForm(content) {
  const form = new FormData();
  form.append('file', new Blob([content]), 'file');
  return form;
}

export async function callPinningService(call) {
  const first = await call('CreateRequest', { cid: 'bafkqaalb', name: 'a', meta: { team: 'a' } });
  await call('ListRequests', { name: 'A', match: 'iexact', meta: '{"team":"a"}', limit: 1 });
  const { requestid } = await call('ReplaceRequest', { requestid: first.requestid, cid: 'bafkqaalc' });
  await call('GetRequest', { requestid });
  await call('DeleteRequest', { requestid });
  await call('GetRequest', { requestid }, FAILS);
  await call('RestCheckHealth');
  await call('RestCreateToken');
}

export async function callProxy(call, server) {
  const file = (await call('Add', { form: createForm('file'), progress: true })).Hash;
  const block = (await call('PutBlock', { form: createForm('block'), pin: true })).Key;
  const node = (await call('PutDag', { form: createForm('{"a":1}'), pin: true })).Cid['/'];
  const car = await fetch(new URL(`/api/v0/dag/export?arg=${node}`, server), { method: 'POST' });
  await call('ImportDag', { form: createForm(await car.blob()) });
  await call('Pin', { arg: [file], name: 'a' });
  await call('ListPins', { names: true });
  await call('ListPins', { names: true, stream: true });
  await call('UpdatePin', { arg: [block, 'bafkqaald'] });
  await call('Unpin', { arg: [file, node, 'bafkqaald'] });
  await call('Unpin', { arg: [file] }, FAILS);
  await call('GetSpace');
  await call('PutBlock', { form: createForm('garbage') });
  await call('CollectGarbage');
}
