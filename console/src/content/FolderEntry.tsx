import { File, Folder, Image, Link } from 'lucide';
import { useState } from 'preact/hooks';
import type { ContentEntry } from '../api/schema';
import { bytes, visible } from '../format';
import { links } from '../links';
import { useCall } from '../state/useCall';
import { text } from '../text';
import { CopyButton } from '../ui/CopyButton';
import { Icon } from '../ui/Icon';
import { UserText } from '../ui/UserText';
import { DownloadButton } from './ContentButtons';
import { getLastingLink } from './contentLinks';

const MAX_TILE_BYTES = 10_000_000;

interface Props {
  cid: string;
  /** The path of the entry below the pin. */
  path: string;
  entry: ContentEntry;
}

export const isFolder = (entry: ContentEntry) => entry.type === 'ENTRY_TYPE_DIRECTORY';
export const isImage = ({ type, name }: ContentEntry) =>
  type === 'ENTRY_TYPE_FILE' && /\.(png|jpe?g|gif|webp|avif|bmp|ico|svg)$/i.test(name);

const isLink = (entry: ContentEntry) => entry.type === 'ENTRY_TYPE_SYMLINK';
const getShape = (entry: ContentEntry) => (isFolder(entry) ? Folder : isLink(entry) ? Link : isImage(entry) ? Image : File);

const Details = ({ cid, path, entry }: Props) => (
  <>
    <small>{isFolder(entry) ? text.content.folder : isLink(entry) ? text.content.link : bytes(entry.sizeBytes)}</small>
    <CopyButton label={text.content.copyLink(visible(entry.name))} value={() => getLastingLink(cid, path)} />
    <DownloadButton kind="quiet" cid={cid} path={path} label={text.content.downloadEntry(visible(entry.name))} />
  </>
);

/** Shows an image, or the icon of an entry that has no preview. The page of the entry explains why one could not be loaded. */
function Thumbnail({ cid, path, entry }: Props) {
  const [isBroken, setBroken] = useState(false);
  const link = useCall('ContentService/CreateContentLink', isImage(entry) && Number(entry.sizeBytes) <= MAX_TILE_BYTES && { cid, path });
  return (
    <span class="thumbnail">
      {link.data && !isBroken ? (
        <img src={link.data.url} alt="" loading="lazy" decoding="async" onError={() => setBroken(true)} />
      ) : (
        <Icon shape={getShape(entry)} />
      )}
    </span>
  );
}

export const EntryRow = (props: Props) => (
  <li>
    <Icon shape={getShape(props.entry)} />
    <a class="name" href={links.pin(props.cid, props.path)}>
      <UserText>{props.entry.name}</UserText>
    </a>
    <Details {...props} />
  </li>
);

export const EntryTile = (props: Props) => (
  <li>
    <a href={links.pin(props.cid, props.path)} title={visible(props.entry.name)}>
      <Thumbnail {...props} />
      <UserText>{props.entry.name}</UserText>
    </a>
    <div class="details">
      <Details {...props} />
    </div>
  </li>
);
