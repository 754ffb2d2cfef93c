import { Users } from 'lucide';
import { useCall } from '../state/useCall';
import { text } from '../text';
import { Loaded } from '../ui/Loaded';
import { Empty, Page } from '../ui/layout';
import { Paged } from '../ui/Pager';
import { UsageButton } from './UsageButton';
import { UserTable } from './UserTable';

/** What the role read may see of the users. */
export function UsagePage() {
  const usage = useCall('UserService/ListUsage', {}, 15_000);
  return (
    <Page title={text.users.usage} actions={<UsageButton />}>
      <div class="card">
        <Loaded query={usage}>
          {({ users }) =>
            users.length === 0 ? (
              <Empty icon={Users}>{text.users.noUsage}</Empty>
            ) : (
              <Paged name="usage" size={25} items={users}>
                {(page) => <UserTable users={page} isFirstKey={false} />}
              </Paged>
            )
          }
        </Loaded>
      </div>
    </Page>
  );
}
