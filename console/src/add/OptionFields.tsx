import { Plus, X } from 'lucide';
import { date } from '../format';
import { seesCluster, settings } from '../state/cluster';
import { text } from '../text';
import { Button } from '../ui/Button';
import { NumberField, Select, TextField } from '../ui/fields';
import { Status } from '../ui/Status';
import { type DraftProps, MAX_DAYS, toEntries } from './draft';

const words = text.options;

function MetadataFields({ draft, onChange }: DraftProps) {
  const { metadata } = draft;
  const keys = toEntries(draft).map(([key]) => key);
  const isRepeated = (i: number) => keys[i] !== '' && keys.indexOf(keys[i] ?? '') < i;
  return (
    <fieldset class="field">
      <legend>{text.columns.metadata}</legend>
      {metadata.map(([key, value], i) => (
        <div key={i} class="pair">
          <TextField
            hidesLabel
            label={`${words.key} ${i + 1}`}
            placeholder={words.key}
            required={value !== ''}
            error={isRepeated(i) ? words.repeatedKey : key && !keys[i] ? words.blankKey : undefined}
            value={key}
            onChange={(typed) => onChange({ metadata: metadata.with(i, [typed, value]) })}
          />
          =
          <TextField
            hidesLabel
            label={`${words.value} ${i + 1}`}
            placeholder={words.value}
            value={value}
            onChange={(typed) => onChange({ metadata: metadata.with(i, [key, typed]) })}
          />
          <Button kind="quiet" icon={X} label={words.removeEntry(i + 1)} onClick={() => onChange({ metadata: metadata.toSpliced(i, 1) })} />
        </div>
      ))}
      {keys.some((_, i) => isRepeated(i)) && <Status tone="bad">{words.repeatedKey}</Status>}
      <div>
        <Button kind="quiet" icon={Plus} onClick={() => onChange({ metadata: [...metadata, ['', '']] })}>
          {words.addEntry}
        </Button>
      </div>
    </fieldset>
  );
}

interface Props extends DraftProps {
  namePlaceholder?: string;
  hidesName?: boolean;
  /** Whether the fields change several pins, each of which keeps its name and can keep every other option. */
  isPartial?: boolean;
}

export function OptionFields({ draft, onChange, namePlaceholder, hidesName, isPartial }: Props) {
  const { minCopies = 0, maxCopies = 0 } = settings.value ?? {};
  const kept = isPartial ? { kept: words.kept } : undefined;
  // A user's limit can lower the default.
  const copies = { ...kept, default: words.default(seesCluster.value ? words.range(minCopies, maxCopies) : ''), ...words.copies };
  const expiries = {
    ...kept,
    ...(draft.keptExpireTime && { kept: date(draft.keptExpireTime) }),
    ...text.expiries,
    days: words.otherExpiry,
  };
  return (
    <>
      {hidesName ? (
        <p class="muted">{text.add.separate}</p>
      ) : (
        !isPartial && (
          <TextField label={text.columns.name} placeholder={namePlaceholder} value={draft.name} onChange={(name) => onChange({ name })} />
        )
      )}
      <div class="fields">
        <Select label={text.columns.copies} options={copies} value={draft.copies} onChange={(chosen) => onChange({ copies: chosen })} />
        {draft.copies === 'range' && (
          <>
            <NumberField required min={1} label={words.min} value={draft.min} onChange={(min) => onChange({ min })} />
            <NumberField required min={Number(draft.min)} label={words.max} value={draft.max} onChange={(max) => onChange({ max })} />
          </>
        )}
        <Select label={text.columns.expires} options={expiries} value={draft.expiry} onChange={(expiry) => onChange({ expiry })} />
        {draft.expiry === 'days' && (
          <NumberField required min={1} max={MAX_DAYS} label={words.days} value={draft.days} onChange={(days) => onChange({ days })} />
        )}
      </div>
      <MetadataFields draft={draft} onChange={onChange} />
    </>
  );
}
