// Calls every operation on a fresh, single peer in CRDT mode, in an order that leaves few lists empty.
import { once } from 'node:events';
import { createServer } from 'node:http';
import { setTimeout } from 'node:timers/promises';

const FAILS = { fails: true };

export async function callAll(call) {
  const each = async (ids, ...rest) => {
    for (const id of ids.split(' ')) await call(id, ...rest);
  };
  const peer = (await call('RestGetId')).id;
  const cid = await callPins(call, each);
  await callRest(call, each, peer);
  await callCopies(call, each, cid, peer);
  await callSites(call, each);
  await callFolders(call, each);
  await callBackups(call);
  await call('DeletePin', { cid, 'wait.timeout': '50s' });
  await call('StartMaintenance', { peer, duration: '60s' });
  await each('ListJobs ListPeers ListPeerNames');
  await each('CancelMaintenance GetPeer', { peer });
  await each('RemovePeer RestRemovePeer', { peer }, FAILS);
  await callEvents(call);
  await callUsers(call, each);
}

/** Returns the bytes of a CID of version 0, in base64. */
function decodeVersion0(cid) {
  const digits = '123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz';
  const number = [...cid].reduce((sum, digit) => sum * 58n + BigInt(digits.indexOf(digit)), 0n);
  return Uint8Array.fromHex(number.toString(16)).toBase64();
}

async function callPins(call, each) {
  const [options, wait] = [{ name: 'notes', metadata: { team: 'a' }, minCopies: 1, maxCopies: 1 }, { copies: 1 }];

  // The peer publishes its free space a moment after its start.
  for (let left = 300; left > 0 && !(await call('PlanPin', { minCopies: 1, maxCopies: 1 })).possible; left--) await setTimeout(200);
  const [{ cid }] = (await call('Add', { options: { pin: options, wait }, path: 'notes/a.txt', data: btoa('text') })).roots;
  await call('ReadContent', { cid, path: 'a.txt' });
  await call('ReadNodes', { cid, nodes: [{ cid: decodeVersion0(cid), form: 'NODE_FORM_OUTLINE' }] });
  await each('GetContentInfo CreateContentLink', { cid, path: 'a.txt' });
  await call('UpdatePin', { cid, options: { name: 'renamed' }, updateMask: 'name' });
  await call('ListPins', { metadata: options.metadata, pageSize: 5 });
  await call('ListKnownBlocks', { base: cid });
  await each('ListUploads DiscardPieces');
  await call('GetUploadProgress', { id: 'unknown' });
  await call('DiscardUpload', { id: 'unknown' }, FAILS);
  const { id } = await call('CreateResumableUpload', { sizeBytes: '8', options: { pin: options } });
  await call('Add', { upload: id, data: btoa('half') });
  await call('Add', { upload: id, data: btoa('half') }, FAILS);
  await call('GetResumableUpload', { id });
  await call('DiscardPieces', { upload: id });
  await call('GetResumableUpload', { id }, FAILS);
  await each('ListDirectory GetPin RetryPin DeletePin GetRemovedPin RestorePin', { cid });
  await call('BatchUpdatePins', { requests: [{ cid, options: { name: 'renamed' } }] });
  await each('BatchGetPinStatuses BatchRetryPins BatchWaitPins BatchCheckUnpins BatchDeletePins', { cids: [cid] });
  await each('BatchCheckRestores BatchRestorePins BatchDeletePins', { cids: [cid] });
  await each('ListRemovedPins RestorePins', { maxAge: '600s' });
  await call('BatchDeletePins', { cids: (await call('ListPins')).pins.map((pin) => pin.cid), wait: {} });
  await call('PurgePin', { cid });
  await call('GetPin', { cid }, FAILS);
  await call('ParsePinList', { text: `${cid} a name` });
  await call('BatchCreatePins', { requests: [{ cid, options }, { cid: 'wrong' }] });
  await call('CreatePin', { cid, options, wait });
  return cid;
}

async function callCopies(call, each, cid, peer) {
  await call('StartMove', { cid, peers: [peer] });
  await each('GetMove StartScrub GetScrub GetCopies FindProviders CheckPublicAccess', { cid });
  await call('CheckStop', { peers: [peer] });
  await each('ListCopies StreamCopies', { stoppingPeers: [peer] });
  await each('StartRebalance GetRebalance CancelRebalance StartRepair GetRepair CancelRepair');
  await each('AllowCollection', { peer, force: true });
  await each('StartDrain GetDrain', { peer });
  await each('GetOverview CountCopies CountSpareCopies ListFailures GetSeries GetIpfsNetwork');
  await call('CancelDrain', { peer });
}

async function callRest(call, each, peer) {
  const form = new FormData();
  form.append('file', new Blob(['other text']), 'b.txt');
  const hash = (await call('RestAdd', { form, progress: true, local: true })).cid;
  await call('RestAdd', { form, local: true, 'stream-channels': false });
  await call('RestPin', { hash, name: 'b', 'expire-in': '1h' });
  await each('RestListAllocations RestListStatuses RestRecoverAll');
  await each('RestGetAllocation RestGetStatus RestRecover RestUnpin RestGetStatus', { hash });
  await each('RestPinPath RestUnpinPath', { namespace: 'ipfs', path: hash });
  await call('RestAddPeer', { peer_id: peer });
  await call('RestListMetrics', { name: 'ping' });
  await each('RestGetVersion RestListPeers RestCheckHealth RestGetGraph RestListAlerts RestGetBandwidth RestListMetricNames');
  await each('RestCreateToken RestCollectGarbage');
}

async function callFolders(call, each) {
  const folder = 'letters';
  await call('Add', { options: { pin: { name: folder } }, path: 'letters/a.txt', data: btoa('first') });
  await call('ChangeFolder', { folder, steps: [{ put: { path: 'new/b.txt', data: btoa('second') } }], message: 'one more' });
  await call('ResolveName', { name: 'letters@1/a.txt' });
  await call('DiffFolder', { to: folder });
  await call('ListPathVersions', { folder, path: 'a.txt' });
  await call('ListFolders');
  await each('CreateFolder DeleteFolder', { folder: 'drafts' });
  await call('SearchFiles', { filter: 'b.txt' });
  await each('PlanFolderUpload MergeFolder RollBackFolder ListFolderVersions', { folder });
  await call('UpdateFolder', { folder, keepVersions: 5, keepAge: '3600s' });
  await each('KeepFolderVersion ForgetFolderVersion', { folder, version: '1' });
  await call('PurgeFolderPaths', { folder, paths: ['new/b.txt'] });

  // The maintenance that follows needs a peer without last copies.
  await call('DeletePin', { cid: (await call('ResolveName', { name: folder })).cid, force: true, 'wait.timeout': '50s' });
}

async function callSites(call, each) {
  const name = 'docs';
  const [{ cid }] = (await call('Add', { path: 'site/index.html', data: btoa('<h1>Docs</h1>') })).roots;
  await call('CreateSite', { name, hosts: ['docs.example.org'] });
  await call('UpdateSite', { name, keep: 3 });
  const { id: version } = await call('PublishSite', { name, cid });
  const waitUntilLive = async (id) => {
    while ((await call('GetSiteVersion', { name, version: id, wait: true })).state === 'SITE_VERSION_STATE_WAITING');
  };
  await waitUntilLive(version);
  const [{ cid: next }] = (await call('Add', { path: 'site/index.html', data: btoa('<h1>New docs</h1>') })).roots;
  await waitUntilLive((await call('PublishSite', { name, cid: next, preview: true, message: 'New heading' })).id);
  await waitUntilLive((await call('PromoteSite', { name })).id);
  await waitUntilLive((await call('RollBackSite', { name, version })).id);
  await call('ListSites');
  await each('GetSite ListSiteVersions', { name });
  await call('DeleteSiteVersion', { name, version });
  await call('CreateDenial', { cid, reason: 'ticket 17' });
  await call('ListDenials');
  await call('DeleteSite', { name });
  await each('DeleteDenial DeletePin', { cid });
  await call('DeletePin', { cid: next });
}

async function callBackups(call) {
  // An inline CID of the text "hi", as text and in binary form.
  const [cid, binary] = ['bafkqaatine', btoa('\x01\x55\x00\x02hi')];
  await call('CreatePin', { cid, options: { minCopies: 1, maxCopies: 1 }, wait: { copies: 1 } });
  const line = await call('ExportPinset');
  await call('ReadBlocks', { blocks: [{ pin: binary, cid: binary }] });
  await call('RestoreRecords', { lines: btoa(line) });
  await call('RestoreContent', { options: { validateOnly: true }, lines: btoa(line) });
  await call('UpdateBackupHistory', { clusterId: 'one', location: { name: '/mnt/backup', backupId: 'first' } });
  await call('GetBackupHistory');
  await call('RecordBackup', { id: 'first', startTime: new Date().toISOString(), unsavedCount: '1' });
  await call('GetOverview');
  await call('DeletePin', { cid });
}

async function callEvents(call) {
  const receiver = createServer((_, response) => response.end())
    .listen(0, '127.0.0.1')
    .unref();
  await once(receiver, 'listening');
  await call('WatchEvents', {}, { endless: true });
  await call('ListEvents');
  await call('CreateWebhook', { name: 'hook', url: `http://127.0.0.1:${receiver.address().port}/` });
  await call('ListWebhooks');
  await call('DeleteWebhook', { name: 'hook' });
  receiver.closeAllConnections();
}

async function callUsers(call, each) {
  await call('CreateUser', { name: 'root', role: 'USER_ROLE_ADMIN' });
  await call('CreateKey', { user: 'root' });
  await each('CreateUser UpdateUser', { name: 'anna', role: 'USER_ROLE_PIN', limits: { maxPins: '5' } });
  const { key, secret } = await call('CreateKey', { user: 'anna', ttl: '600s' });
  await callUploads(call, secret);
  await each('GetCaller ListUsers ListUsage ListKeys');
  await each('SuspendUser ResumeUser', { name: 'anna' });
  await call('RotateKey', { id: key.id });
  await call('RevokeKey', { id: key.id });
  await call('CreateUser', { name: 'ben' });
  await call('HandOver', { giver: 'anna', receiver: 'ben', dryRun: true, renames: { 'c.txt': 'd.txt' } });
  await call('DeleteUser', { name: 'anna', unpin: true });
}

async function callUploads(call, key) {
  const { url } = await call('CreateUploadUrl', { key, maxBytes: '100' });
  const form = new FormData();
  form.append('file', new Blob(['from a browser']), 'c.txt');
  const { roots } = await call('Upload', { form, secret: new URL(url).searchParams.get('secret') });
  await call('CreateLink', { key, cid: roots[0].cid, ttl: '60s' });
  await call('Upload', { form, secret: 'wrong' }, FAILS);
}
