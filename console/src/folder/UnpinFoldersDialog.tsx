import type { ComponentProps } from 'preact';
import type { Item } from '../api/batches';
import { call } from '../api/client';
import type { PinFolder } from '../api/schema';
import { UnpinDialog } from '../bulk/UnpinDialog';
import { seesCluster } from '../state/cluster';
import { useTask } from '../state/useCall';
import { text } from '../text';
import { InfoDialog } from '../ui/Dialog';
import { Loaded } from '../ui/Loaded';

type Props = Omit<ComponentProps<typeof UnpinDialog>, 'items'> & { items: (Item & { folder?: PinFolder })[] };

async function listOldVersions(folders: PinFolder[], signal: AbortSignal) {
  const items: Item[] = [];
  for (const { name, owner } of folders) {
    let pageToken = '';
    do {
      const page = await call('PinService/ListPins', { name, owner, order: 'PIN_ORDER_NAME', pageSize: 1000, pageToken }, signal);
      for (const { cid, folder } of page.pins) {
        if (folder?.name === name && folder.owner === owner && !folder.representative)
          items.push({ cid, name: text.folder.versions.of(name, folder.version), owner: (seesCluster.value && owner) || undefined });
      }
      pageToken = page.nextPageToken;
    } while (pageToken);
  }
  return items;
}

/** Unpins items. One that stands for a folder takes the old versions along, because the next of them would take its place. */
export function UnpinFoldersDialog(props: Props) {
  const folders = props.items.flatMap(({ folder }) => (folder?.representative ? [folder] : []));
  const old = useTask('', folders.length > 0 && ((signal) => listOldVersions(folders, signal)));
  if (folders.length === 0 || old.data?.length === 0) return <UnpinDialog {...props} />;
  if (old.data)
    return <UnpinDialog items={[...props.items, ...old.data]} onGone={props.onGone} note={text.folder.unpinsOld(old.data.length)} />;
  return (
    <InfoDialog title={text.pin.unpin}>
      <Loaded query={old}>{() => null}</Loaded>
    </InfoDialog>
  );
}
