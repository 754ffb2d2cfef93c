import { Braces } from 'lucide';
import { useLocation } from 'preact-iso';
import type { ContentInfo, Pin } from '../api/schema';
import { bytes, shortId } from '../format';
import { links } from '../links';
import { useCall } from '../state/useCall';
import { text } from '../text';
import { Loaded } from '../ui/Loaded';
import { Empty } from '../ui/layout';
import { UserText } from '../ui/UserText';
import { DownloadButton, OpenButton } from './ContentButtons';
import { splitPath } from './contentLinks';
import { FilePreview } from './FilePreview';
import { FolderList } from './FolderList';

function Breadcrumbs({ pin, path }: { pin: Pin; path: string }) {
  const names = splitPath(path);
  if (names.length === 0) return <h2>{text.content.title}</h2>;
  return (
    <h2 class="breadcrumbs">
      {[pin.name.trim().slice(0, 200) || shortId(pin.cid), ...names.slice(0, -1)].map((name, depth) => (
        <>
          <a href={links.pin(pin.cid, names.slice(0, depth).join('/'))}>
            <UserText>{name}</UserText>
          </a>
          {' / '}
        </>
      ))}
      <UserText>{names.at(-1) ?? ''}</UserText>
    </h2>
  );
}

function Actions({ pin, path, info }: { pin: Pin; path: string; info: ContentInfo }) {
  const { cid } = pin;
  const isFile = info.type === 'ENTRY_TYPE_FILE';
  const isFolder = info.type === 'ENTRY_TYPE_DIRECTORY';
  return (
    <div class="row">
      {(isFile || isFolder) && <small>{bytes(isFile ? info.sizeBytes : info.dagSizeBytes)}</small>}
      <OpenButton cid={cid} path={path} info={info} />
      <DownloadButton cid={cid} path={path}>
        {isFile ? text.content.download : text.content.downloadAs(isFolder ? '.tar' : '.car')}
      </DownloadButton>
    </div>
  );
}

/** Shows the file or folder of a pin. The URL holds the path below it, so that the back button leaves a folder. */
export function ContentCard({ pin }: { pin: Pin }) {
  const { cid } = pin;
  const { path = '' } = useLocation().query;
  const link = useCall('ContentService/CreateContentLink', { cid, path });
  return (
    <section class="card" aria-label={text.content.title}>
      <header class="row apart">
        <Breadcrumbs pin={pin} path={path} />
        {link.data?.info && <Actions pin={pin} path={path} info={link.data.info} />}
      </header>
      <Loaded query={link}>
        {({ url, info }) =>
          info?.type === 'ENTRY_TYPE_DIRECTORY' ? (
            <FolderList key={path} cid={cid} path={path} />
          ) : info?.type === 'ENTRY_TYPE_FILE' ? (
            <FilePreview key={url} url={url} info={info} />
          ) : (
            <Empty icon={Braces}>{text.content.otherData}</Empty>
          )
        }
      </Loaded>
    </section>
  );
}
