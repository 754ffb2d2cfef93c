import { Braces } from 'lucide';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { useLocation } from 'preact-iso';
import type { ContentInfo, Pin } from '../api/schema';
import { FolderDrop } from '../folder/FolderActions';
import { useManager } from '../folder/manager';
import { bytes, shortId } from '../format';
import { linkToContent } from '../links';
import { useCall } from '../state/useCall';
import { text } from '../text';
import { Loaded } from '../ui/Loaded';
import { Empty } from '../ui/layout';
import { UserText } from '../ui/UserText';
import { DownloadButton, OpenButton } from './ContentButtons';
import { splitPath } from './contentLinks';
import { hasImageName, joinPath, type Place, parentOf } from './entries';
import { FilePreview } from './FilePreview';
import { FolderList } from './FolderList';
import { Neighbours } from './Neighbours';

const titleOf = (pin: Pin) => pin.name.trim().slice(0, 200) || shortId(pin.cid);

/** Takes the focus when the path changes, because the link that has led there is gone. Only the buttons for the next picture stay. */
function Breadcrumbs({ pin, place, path }: { pin: Pin; place: Place; path: string }) {
  const { wasPush } = useLocation() as { wasPush?: boolean };
  const heading = useRef<HTMLHeadingElement>(null);
  const lastPath = useRef(path);
  useLayoutEffect(() => {
    if (lastPath.current === path) return;
    lastPath.current = path;
    if (wasPush) scrollTo(0, 0);
    if (!document.activeElement?.closest('.neighbours')) heading.current?.focus({ preventScroll: true });
  }, [path]);
  const names = splitPath(path);
  return (
    <h2 ref={heading} class="breadcrumbs" tabIndex={-1}>
      {[titleOf(pin), ...names].slice(0, -1).map((name, depth) => (
        <>
          <a href={place.linkTo(names.slice(0, depth).join('/'))}>
            <UserText>{name}</UserText>
          </a>
          {' / '}
        </>
      ))}
      <UserText>{names.at(-1) ?? text.content.title}</UserText>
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
        {isFile ? text.content.download : text.content.downloadAs(isFolder ? '.zip' : '.car')}
      </DownloadButton>
    </div>
  );
}

/** Asks what is at a path. While the answer for a new version is on its way, the last one stays, so that the page keeps its place. */
function useLink(cid: string, path: string) {
  const link = useCall('ContentService/CreateContentLink', { cid, path });
  const last = useRef({ path, data: link.data });
  if (link.data || link.error || last.current.path !== path) last.current = { path, data: link.data };
  return { ...link, data: last.current.data };
}

/** Shows the file or folder of a pin. The URL holds the path below it, so that the back button leaves a folder. */
export function ContentCard({ pin }: { pin: Pin }) {
  const path = splitPath(useLocation().query.path ?? '').join('/');
  const place: Place = { cid: pin.cid, linkTo: (path) => linkToContent(pin, { path }) };
  const link = useLink(pin.cid, path);
  const isDirectory = link.data?.info?.type === 'ENTRY_TYPE_DIRECTORY';
  const directory = isDirectory ? path : parentOf(path);
  const manager = useManager(pin, directory);
  return (
    <section class="card" aria-label={text.content.title}>
      <header class="row apart">
        <Breadcrumbs pin={pin} place={place} path={path} />
        {link.data?.info && <Actions pin={pin} path={path} info={link.data.info} />}
      </header>
      {link.data && (isDirectory || path) && <FolderDrop pin={pin} title={joinPath(titleOf(pin), directory)} manager={manager} />}
      {hasImageName(path) && !isDirectory && !link.error && <Neighbours place={place} path={path} />}
      <Loaded query={link}>
        {({ url, info }) =>
          isDirectory ? (
            <FolderList key={path} place={place} path={path} manager={manager} />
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
