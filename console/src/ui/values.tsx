import { date, shortId, utc } from '../format';
import { links } from '../links';
import { findPeer, peerColor, peerName } from '../state/cluster';
import { UserText } from './UserText';

export const Absent = ({ children = '–' }: { children?: string }) => <span class="muted">{children}</span>;

/** A local time, with UTC on hover and focus. In a long list it is no stop of the Tab key. */
export function Time({ value, absent, isInList }: { value?: string; absent?: string; isInList?: boolean }) {
  if (!value) return <Absent>{absent}</Absent>;
  return (
    <time dateTime={value} title={utc(value)} tabIndex={isInList ? undefined : 0}>
      {date(value)}
    </time>
  );
}

export const Swatch = ({ color }: { color: string }) => <span class="swatch" style={{ background: `var(${color})` }} />;

export function PeerLink({ id = '', name }: { id?: string; name?: string }) {
  const label = <UserText>{peerName(id, name)}</UserText>;
  return findPeer(id) ? (
    <a class="name" href={links.peer(id)}>
      <Swatch color={peerColor(id)} />
      {label}
    </a>
  ) : (
    label
  );
}

export const PinLink = ({ cid, name = '', href = links.pin(cid) }: { cid: string; name?: string; href?: string }) => (
  <a class="name" href={href}>
    <UserText>{name.slice(0, 200).replace(/^\p{Zs}+/u, '') || shortId(cid)}</UserText>
  </a>
);

export const Tags = ({ entries }: { entries: [string, string][] }) => (
  <>
    {entries.map(([key, value]) => (
      <span key={key} class="tag">
        <UserText>{key}</UserText>=<UserText>{value}</UserText>
      </span>
    ))}
  </>
);
