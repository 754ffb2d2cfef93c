import { File, Folder, Image, Link } from 'lucide';
import { useState } from 'preact/hooks';
import type { ContentEntry } from '../api/schema';
import { bytes, visible } from '../format';
import { useCall } from '../state/useCall';
import { text } from '../text';
import { CopyButton } from '../ui/CopyButton';
import { Checkbox } from '../ui/fields';
import { Icon } from '../ui/Icon';
import { UserText } from '../ui/UserText';
import { DownloadButton } from './ContentButtons';
import { getLastingLink } from './contentLinks';
import { isFolder, isImage, type Listed, type Place } from './entries';

const MAX_TILE_BYTES = 10_000_000;

interface Props {
  place: Place;
  entry: Listed;
  /** The directory of an entry that a search has found. */
  where?: string;
  /** The place of the entry in a list of which only a part is rendered. */
  position?: { 'aria-posinset': number; 'aria-setsize': number };
  choice?: { value: boolean; onChange: () => void };
}

const isLink = (entry: ContentEntry) => entry.type === 'ENTRY_TYPE_SYMLINK';
const getShape = (entry: ContentEntry) => (isFolder(entry) ? Folder : isLink(entry) ? Link : isImage(entry) ? Image : File);

const Details = ({ place: { cid }, entry, entry: { path } }: Props) => (
  <>
    <small>{isFolder(entry) ? text.content.folder : isLink(entry) ? text.content.link : bytes(entry.sizeBytes)}</small>
    <CopyButton label={text.content.copyLink(visible(entry.name))} value={() => getLastingLink(cid, path)} />
    <DownloadButton kind="quiet" cid={cid} path={path} label={text.content.downloadEntry(visible(entry.name))} />
  </>
);

/** Shows an image, or the icon of an entry that has no preview. The page of the entry explains why one could not be loaded. */
function Thumbnail({ place: { cid }, entry, entry: { path } }: Props) {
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

const Choice = ({ entry, choice }: Props) =>
  choice ? <Checkbox hidesLabel label={text.pins.select(visible(entry.name))} {...choice} /> : null;

export const EntryRow = (props: Props) => (
  <li {...props.position} class={props.where === undefined ? undefined : 'found'}>
    <Choice {...props} />
    <Icon shape={getShape(props.entry)} />
    <div class="label" title={visible(props.entry.path)}>
      <a class="name" href={props.place.linkTo(props.entry.path)}>
        <UserText>{props.entry.name}</UserText>
      </a>
      {props.where && (
        <small>
          <UserText>{props.where}</UserText>
        </small>
      )}
    </div>
    <Details {...props} />
  </li>
);

export const EntryTile = (props: Props) => (
  <li {...props.position}>
    <Choice {...props} />
    <a href={props.place.linkTo(props.entry.path)} title={visible(props.entry.name)}>
      <Thumbnail {...props} />
      <UserText>{props.entry.name}</UserText>
    </a>
    <div class="details">
      <Details {...props} />
    </div>
  </li>
);
