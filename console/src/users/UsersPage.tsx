import { SearchX, UserPlus, Users } from 'lucide';
import { token } from '../api/session';
import { useCall } from '../state/useCall';
import { useUrlQuery } from '../state/useUrlQuery';
import { text } from '../text';
import { Button } from '../ui/Button';
import { openDialog } from '../ui/Dialog';
import { TextField } from '../ui/fields';
import { Loaded } from '../ui/Loaded';
import { Card, Empty, Page } from '../ui/layout';
import { Paged } from '../ui/Pager';
import { Notice } from '../ui/Status';
import { KeyTable, UnknownUses } from './KeyTable';
import { LeakedKeyDialog } from './LeakedKeyDialog';
import { UsageButton } from './UsageButton';
import { UserDialog } from './UserDialog';
import { UserTable } from './UserTable';

const PAGE_SIZE = 25;

export function UsersPage() {
  const [{ name = '' }, setQuery] = useUrlQuery();
  const users = useCall('UserService/ListUsers', {}, 15_000);
  const keys = useCall('UserService/ListKeys', {}, 15_000);
  // The names of users have no accents, but a search for them may.
  const typed = name.trim().normalize('NFD').replace(/\p{M}/gu, '').toLowerCase();
  const matches = (user: string) => user.toLowerCase().includes(typed);
  const all = [...(users.data?.users ?? []), ...(users.data?.removedUsers ?? [])];
  const found = all.filter((user) => matches(user.name));
  const isEmpty = all.length === 0;
  return (
    <Page
      title={text.users.title}
      actions={
        <>
          {!isEmpty && <UsageButton />}
          <Button icon={UserPlus} onClick={() => openDialog(<UserDialog removed={users.data?.removedUsers} />)}>
            {text.users.create}
          </Button>
        </>
      }
    >
      {!token.value && (
        <Notice tone="warning">
          {text.users.open} {text.users.howToClose}
        </Notice>
      )}
      <div class="card">
        <Loaded query={users}>
          {(data) =>
            isEmpty ? (
              <Empty icon={Users}>{text.users.none}</Empty>
            ) : (
              <>
                <div class="toolbar row">
                  <TextField
                    hidesLabel
                    label={text.users.find}
                    placeholder={text.users.find}
                    value={name}
                    onChange={(typed) => setQuery({ name: typed }, true)}
                  />
                </div>
                {found.length === 0 ? (
                  <Empty icon={SearchX}>{text.users.noMatch(name)}</Empty>
                ) : (
                  <Paged name="users" size={PAGE_SIZE} items={found}>
                    {(page) => <UserTable users={page} isFirstKey={!data.credentialsRequired} />}
                  </Paged>
                )}
              </>
            )
          }
        </Loaded>
      </div>
      {found.length > 0 && (
        <Card title={text.keys.title} actions={<Button onClick={() => openDialog(<LeakedKeyDialog />)}>{text.keys.leaked}</Button>}>
          <Loaded query={keys}>
            {(data) => (
              <Paged name="keys" size={PAGE_SIZE} items={data.keys.filter((key) => matches(key.user))}>
                {(page) => <KeyTable keys={page} search={name.trim()} />}
              </Paged>
            )}
          </Loaded>
          <UnknownUses peers={keys.data?.unansweredPeers} />
        </Card>
      )}
    </Page>
  );
}
