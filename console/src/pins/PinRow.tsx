import { Share2 } from 'lucide';
import type { Pin, PinStatus } from '../api/schema';
import { OpenPinButton } from '../content/ContentButtons';
import { hasContent } from '../content/contentLinks';
import { bytes, shortId, visible } from '../format';
import { linkToContent } from '../links';
import { judgeCopies } from '../pin/copyState';
import { ShareDialog } from '../pin/ShareDialog';
import { text } from '../text';
import { Button } from '../ui/Button';
import { CopyButton } from '../ui/CopyButton';
import { openDialog } from '../ui/Dialog';
import { Checkbox } from '../ui/fields';
import { Status } from '../ui/Status';
import { UserText } from '../ui/UserText';
import { Absent, PinLink, Tags, Time } from '../ui/values';

interface Props {
  pin: Pin;
  position: number;
  status?: PinStatus;
  showsOwner: boolean;
  isSelected: boolean;
  onSelect: (isSelected: boolean) => void;
}

export function Copies({ status }: { status: PinStatus }) {
  const { tone, word, wanted } = judgeCopies(status);
  return (
    <Status tone={tone}>
      {wanted > 0 && text.of(status.goodCopies, wanted)} <small>{word}</small>
    </Status>
  );
}

const labelOf = (pin: Pin) => visible(pin.name.slice(0, 200)) || pin.cid;

/** Returns the users who keep a pin, or else the administrator who has made it. */
export const ownersOf = (pin: Pin) => pin.owners.join(', ') || pin.author;

/** Shows the entries that fit, and more of them on hover. */
function MetadataCell({ pin }: { pin: Pin }) {
  const entries = Object.entries(pin.metadata)
    .slice(0, 10)
    .map(([key, value]): [string, string] => [key.slice(0, 100), value.slice(0, 100)]);
  return (
    <td class="pin-metadata" title={entries.map((entry) => visible(entry.join('='))).join('\n')}>
      <div>
        <Tags entries={entries.slice(0, 3)} />
      </div>
    </td>
  );
}

export const PinRow = ({ pin, position, status, showsOwner, isSelected, onSelect }: Props) => (
  <tr aria-rowindex={position} class={isSelected ? 'selected' : undefined}>
    <td class="choice">
      <Checkbox hidesLabel label={text.pins.select(labelOf(pin))} value={isSelected} onChange={onSelect} />
    </td>
    <td class="pin-name">
      <PinLink cid={pin.cid} name={pin.name} href={linkToContent(pin)} />
      {pin.folder && <small>{text.folder.versions.inList(pin.folder.version, pin.folder.newest)}</small>}
    </td>
    {showsOwner && (
      <td class="pin-owner" title={visible(ownersOf(pin))}>
        {ownersOf(pin) ? <UserText>{ownersOf(pin)}</UserText> : <Absent />}
      </td>
    )}
    <td class="pin-cid">
      <code title={pin.cid}>{shortId(pin.cid)}</code>
    </td>
    <td class="pin-copies">{status && <Copies status={status} />}</td>
    <td class="pin-size">{status && (status.sizeBytes === '0' ? <Absent /> : bytes(status.sizeBytes))}</td>
    <td class="pin-added">
      <Time isInList value={pin.createTime} />
    </td>
    <td class="pin-expires">
      <Time isInList value={pin.expireTime} absent={text.never} />
    </td>
    <MetadataCell pin={pin} />
    <td class="pin-actions">
      <CopyButton label={text.pins.copyCid(labelOf(pin))} value={() => pin.cid} />
      <Button
        icon={Share2}
        kind="quiet"
        label={text.pins.share(labelOf(pin))}
        onClick={() => openDialog(<ShareDialog cid={pin.cid} isServed={hasContent(pin)} />)}
      />
      {hasContent(pin) && <OpenPinButton cid={pin.cid} label={text.pins.open(labelOf(pin))} />}
    </td>
  </tr>
);
