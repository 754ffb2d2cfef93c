import { call } from '../api/client';
import type { User } from '../api/schema';
import { bytes, number } from '../format';
import { links } from '../links';
import { mayManage } from '../state/cluster';
import { useCall } from '../state/useCall';
import { text } from '../text';
import { ActionButton } from '../ui/ActionButton';
import { Button } from '../ui/Button';
import { openDialog } from '../ui/Dialog';
import { Status } from '../ui/Status';
import { Table } from '../ui/Table';
import { UserText } from '../ui/UserText';
import { HandoverDialog } from './HandoverDialog';
import { KeyDialog } from './KeyDialog';
import { RemoveUserDialog, UnpinKeptDialog } from './RemoveUserDialog';
import { SuspendDialog } from './SuspendDialog';
import { Quota } from './Usage';
import { UserDialog } from './UserDialog';

const isRemoved = (user: User) => user.role === 'USER_ROLE_UNSPECIFIED';
const ownsPins = (user: User) => user.role === 'USER_ROLE_PIN' || user.usedPins !== '0';

export function UserTable({ users, isFirstKey }: { users: User[]; isFirstKey: boolean }) {
  // A site keeps its owner when that user gets another role or is removed.
  const sites = useCall('SiteService/ListSites', mayManage.value && users.some((user) => !ownsPins(user)) && {}, 60_000).data?.sites;
  const ownsSite = (user: User) => sites?.some((site) => site.owner === user.name);
  const handOver = (user: User) =>
    (ownsPins(user) || isRemoved(user) || ownsSite(user)) && (
      <Button onClick={() => openDialog(<HandoverDialog giver={user.name} />)}>{text.handover.start}</Button>
    );
  const actions = (user: User) => (
    <>
      <Button onClick={() => openDialog(<KeyDialog user={user.name} isFirst={isFirstKey} />)}>{text.keys.create}</Button>
      <Button onClick={() => openDialog(<UserDialog user={user} />)}>{text.edit}</Button>
      {user.suspendTime ? (
        <ActionButton attempt={text.attempts.resume} action={() => call('UserService/ResumeUser', { name: user.name })}>
          {text.users.resume}
        </ActionButton>
      ) : (
        !isFirstKey && <Button onClick={() => openDialog(<SuspendDialog name={user.name} />)}>{text.users.suspend}</Button>
      )}
      {handOver(user)}
      <Button onClick={() => openDialog(<RemoveUserDialog user={user} />)}>{text.users.remove}</Button>
    </>
  );
  const actionsOnKept = (user: User) => (
    <>
      {handOver(user)}
      <Button onClick={() => openDialog(<UnpinKeptDialog user={user} />)}>{text.users.unpinKept}</Button>
    </>
  );
  return (
    <Table
      rows={users}
      rowKey={(user) => user.name}
      columns={[
        {
          title: text.columns.user,
          cell: (user) => (
            <a class="name" href={ownsPins(user) ? links.pins({ owner: user.name }) : links.activity({ author: user.name })}>
              <UserText>{user.name}</UserText>
            </a>
          ),
        },
        {
          title: text.users.role,
          cell: ({ role, suspendTime }) => (
            <>
              <span class="tag">{text.users.roles[role] ?? text.users.removed}</span>{' '}
              {suspendTime && <Status tone="warning">{text.users.suspended}</Status>}
            </>
          ),
        },
        {
          title: text.pins.title,
          cell: (user) => ownsPins(user) && <Quota used={user.usedPins} max={user.limits?.maxPins} format={number} />,
        },
        {
          title: text.users.storage,
          cell: (user) => ownsPins(user) && <Quota used={user.usedBytes} max={user.limits?.maxBytes} format={bytes} />,
        },
        mayManage.value && {
          title: text.columns.actions,
          kind: 'actions',
          cell: (user) => (isRemoved(user) ? actionsOnKept(user) : actions(user)),
        },
      ]}
    />
  );
}
