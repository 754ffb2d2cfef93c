import { useState } from 'preact/hooks';
import { call } from '../api/client';
import type { User, UserRole } from '../api/schema';
import { token } from '../api/session';
import { text } from '../text';
import { FormDialog } from '../ui/FormDialog';
import { Checkbox, NumberField, Select, TextField } from '../ui/fields';
import { Notice } from '../ui/Status';

/** The size of each field's unit: gigabytes and hours are typed, bytes and seconds are sent. */
const UNITS = { maxPins: 1, maxBytes: 1e9, maxReplication: 1, fetchTimeout: 3600, maxRequestsPerSecond: 1 };
type Limit = keyof typeof UNITS;

/** Changes a user, or without one creates it. */
export function UserDialog({ user, removed }: { user?: User; removed?: User[] }) {
  const [name, setName] = useState(user?.name ?? '');
  const [role, setRole] = useState<UserRole>(user?.role ?? (token.value ? 'USER_ROLE_PIN' : 'USER_ROLE_ADMIN'));
  const [typed, setTyped] = useState<Partial<Record<Limit, string>>>({});
  const [adoptedName, setAdoptedName] = useState('');
  const namesake = removed?.find((each) => each.name === name.trim());
  const adoptPins = adoptedName === namesake?.name;
  const keepsLimits =
    role !== 'USER_ROLE_PIN' && [user?.limits?.maxPins, user?.limits?.maxBytes, user?.limits?.maxReplication].some(Number);
  const shown = (role === 'USER_ROLE_PIN' ? Object.keys(UNITS) : ['maxRequestsPerSecond']) as Limit[];
  const field = (limit: Limit) => typed[limit] ?? String(Number.parseFloat(String(user?.limits?.[limit])) / UNITS[limit] || '');
  const value = (limit: Limit) => Math.round(Number(field(limit)) * UNITS[limit]);

  function save() {
    const pinLimits = {
      maxPins: String(value('maxPins')),
      maxBytes: String(value('maxBytes')),
      maxReplication: value('maxReplication'),
      fetchTimeout: `${value('fetchTimeout')}s`,
    };
    // The peer keeps the limits that are not sent.
    const limits = { maxRequestsPerSecond: value('maxRequestsPerSecond'), ...(role === 'USER_ROLE_PIN' ? pinLimits : {}) };
    const request = { name: name.trim(), role, limits };
    return user ? call('UserService/UpdateUser', request) : call('UserService/CreateUser', { ...request, adoptPins });
  }

  return (
    <FormDialog
      title={user ? text.users.editTitle(user.name) : text.users.create}
      attempt={text.attempts.save}
      confirm={text.save}
      isBlocked={namesake !== undefined && !adoptPins}
      action={save}
    >
      {!user && <TextField required label={text.columns.name} value={name} onChange={setName} />}
      {namesake && (
        <>
          <Notice tone="warning">{text.users.hasLeft(namesake.usedPins)}</Notice>
          <Checkbox label={text.users.adopt} value={adoptPins} onChange={(isOn) => setAdoptedName(isOn ? namesake.name : '')} />
        </>
      )}
      <Select
        label={text.users.role}
        hint={text.users.rights[role]}
        options={text.users.roles}
        value={role}
        onChange={(chosen) => setRole(chosen as UserRole)}
      />
      {keepsLimits && <p class="muted">{text.users.limitsKept}</p>}
      <div class="fields">
        {shown.map((limit) => (
          <NumberField
            key={limit}
            label={text.users.limits[limit]}
            placeholder={text.users.noLimit}
            step={UNITS[limit] > 1 ? 'any' : undefined}
            value={field(limit)}
            onChange={(next) => setTyped({ ...typed, [limit]: next })}
          />
        ))}
      </div>
    </FormDialog>
  );
}
