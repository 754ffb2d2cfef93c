import { useState } from 'preact/hooks';
import { MAX_DAYS } from '../add/draft';
import { call } from '../api/client';
import type { User, UserRole } from '../api/schema';
import { token } from '../api/session';
import { text } from '../text';
import { FormDialog } from '../ui/FormDialog';
import { Checkbox, NumberField, Select, TextField } from '../ui/fields';
import { Notice } from '../ui/Status';
import { useForm } from '../ui/useForm';

/** The size of each field's unit: gigabytes and hours are typed, bytes and seconds are sent. */
const UNITS = { maxPins: 1, maxBytes: 1e9, maxReplication: 1, fetchTimeout: 3600, maxRequestsPerSecond: 1 };
type Limit = keyof typeof UNITS;

const LIMITS = Object.keys(UNITS) as Limit[];

function toFields(user?: User) {
  const fields = LIMITS.map((limit) => [limit, String(Number.parseFloat(String(user?.limits?.[limit])) / UNITS[limit] || '')]);
  return Object.fromEntries(fields) as Record<Limit, string>;
}

/** Changes a user, or without one creates it. */
export function UserDialog({ user, removed }: { user?: User; removed?: User[] }) {
  const [name, setName] = useState(user?.name ?? '');
  const form = useForm({ role: user?.role ?? (token.value ? 'USER_ROLE_PIN' : 'USER_ROLE_ADMIN'), ...toFields(user) });
  const { role } = form.values;
  const [adoptedName, setAdoptedName] = useState('');
  const namesake = removed?.find((each) => each.name === name.trim());
  const adoptPins = adoptedName === namesake?.name;
  const keepsLimits =
    role !== 'USER_ROLE_PIN' && [user?.limits?.maxPins, user?.limits?.maxBytes, user?.limits?.maxReplication].some(Number);
  const shown: Limit[] = role === 'USER_ROLE_PIN' ? LIMITS : ['maxRequestsPerSecond'];
  const toAmount = (limit: Limit) => Math.round(Number(form.values[limit]) * UNITS[limit]);
  // The API takes 0 for no limit.
  const hasZero = shown.some((limit) => form.values[limit] !== '' && toAmount(limit) === 0);

  async function save() {
    const edited = shown.filter((limit) => form.isChanged(limit));
    const limits = Object.fromEntries(edited.map((limit) => [limit, `${toAmount(limit)}${limit === 'fetchTimeout' ? 's' : ''}`]));
    if (!user) await call('UserService/CreateUser', { name: name.trim(), role, limits, adoptPins });
    else if (form.isChanged('role', ...edited)) await call('UserService/UpdateUser', { name, role: form.changes.role, limits });
  }

  return (
    <FormDialog
      title={user ? text.users.editTitle(user.name) : text.users.create}
      attempt={text.attempts.save}
      confirm={text.save}
      isBlocked={hasZero || (namesake !== undefined && !adoptPins)}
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
        onChange={(chosen) => form.update({ role: chosen as UserRole })}
      />
      {keepsLimits && <p class="muted">{text.users.limitsKept}</p>}
      <div class="fields">
        {shown.map((limit) => (
          <NumberField
            key={limit}
            label={text.users.limits[limit]}
            placeholder={text.users.noLimit}
            max={limit === 'fetchTimeout' ? 24 * MAX_DAYS : undefined}
            step={UNITS[limit] > 1 ? 'any' : undefined}
            {...form.bind(limit)}
          />
        ))}
      </div>
      {hasZero && (
        <Notice tone="warning" role="alert">
          {text.users.zeroLimit}
        </Notice>
      )}
    </FormDialog>
  );
}
