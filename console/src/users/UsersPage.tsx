import { UserPlus, Users } from 'lucide';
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
import { KeyTable } from './KeyTable';
import { UserDialog } from './UserDialog';
import { UserTable } from './UserTable';

const PAGE_SIZE = 25;

export function UsersPage() {
  const [{ name = '' }, setQuery] = useUrlQuery();
  const users = useCall('UserService/ListUsers', {}, 15_000);
  const keys = useCall('UserService/ListKeys', {}, 15_000);
  const matches = (user: string) => user.toLowerCase().includes(name.toLowerCase());
  const isEmpty = !users.data?.users.length;
  return (
    <Page
      title={text.users.title}
      actions={
        <Button icon={UserPlus} onClick={() => openDialog(<UserDialog />)}>
          {text.users.create}
        </Button>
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
                <Paged key={name} size={PAGE_SIZE} items={data.users.filter((user) => matches(user.name))}>
                  {(page) => <UserTable users={page} isFirstKey={!data.credentialsRequired} />}
                </Paged>
              </>
            )
          }
        </Loaded>
      </div>
      {!isEmpty && (
        <Card title={text.keys.title}>
          <Loaded query={keys}>
            {(data) => (
              <Paged key={name} size={PAGE_SIZE} items={data.keys.filter((key) => matches(key.user))}>
                {(page) => <KeyTable keys={page} />}
              </Paged>
            )}
          </Loaded>
        </Card>
      )}
    </Page>
  );
}
