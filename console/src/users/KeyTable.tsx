import { KeyRound } from 'lucide';
import { call } from '../api/client';
import type { Key } from '../api/schema';
import { mayManage, peerName, secondsSince } from '../state/cluster';
import { useCall } from '../state/useCall';
import { text } from '../text';
import { Button } from '../ui/Button';
import { openDialog } from '../ui/Dialog';
import { FormDialog } from '../ui/FormDialog';
import { Empty } from '../ui/layout';
import { Status } from '../ui/Status';
import { Table } from '../ui/Table';
import { UserText } from '../ui/UserText';
import { Time } from '../ui/values';
import { KeyDialog } from './KeyDialog';
import { RotateDialog } from './RotateDialog';

const RevokeDialog = ({ id, label, user }: Key) => (
  <FormDialog
    isDangerous
    title={text.keys.revokeTitle(label || id, user)}
    attempt={text.attempts.revoke}
    confirm={text.keys.revoke}
    action={() => call('UserService/RevokeKey', { id })}
  >
    <p>{text.keys.revokeMeaning}</p>
  </FormDialog>
);

export const UnknownUses = ({ peers = [] }: { peers?: string[] }) =>
  peers.length > 0 ? <p class="toolbar muted">{text.keys.unknownUses(peers.map((id) => peerName(id)))}</p> : null;

const isExpired = ({ expireTime }: Key) => expireTime !== undefined && secondsSince(expireTime) > 0;

export function KeyTable({ keys, search }: { keys: Key[]; search?: string }) {
  const inUse = useCall('UserService/GetCaller', {}).data?.key?.id;
  if (keys.length === 0) return <Empty icon={KeyRound}>{search ? text.keys.noMatch(search) : text.keys.none}</Empty>;
  return (
    <Table
      rows={keys}
      rowKey={(key) => key.id}
      columns={[
        {
          title: text.columns.user,
          cell: (key) => (
            <b>
              <UserText>{key.user}</UserText>
            </b>
          ),
        },
        { title: text.keys.label, cell: (key) => <UserText>{key.label}</UserText> },
        { title: text.keys.id, cell: (key) => <code>{key.id}</code> },
        { title: text.columns.added, cell: (key) => <Time isInList value={key.createTime} /> },
        { title: text.keys.lastUsed, cell: (key) => <Time isInList value={key.lastUseTime} absent={text.keys.noUse} /> },
        {
          title: text.columns.expires,
          cell: (key) =>
            isExpired(key) ? (
              <Status tone="warning">{text.keys.expired}</Status>
            ) : (
              <Time isInList value={key.expireTime} absent={text.never} />
            ),
        },
        {
          title: text.columns.actions,
          kind: 'actions',
          cell: (key) => (
            <>
              {isExpired(key) && mayManage.value && (
                <Button onClick={() => openDialog(<KeyDialog user={key.user} isFirst={false} />)}>{text.keys.create}</Button>
              )}
              {!isExpired(key) && (mayManage.value || key.id === inUse) && (
                <Button onClick={() => openDialog(<RotateDialog old={key} isInUse={key.id === inUse} />)}>{text.keys.rotate}</Button>
              )}
              <Button onClick={() => openDialog(<RevokeDialog {...key} />)}>{text.keys.revoke}</Button>
            </>
          ),
        },
      ]}
    />
  );
}
