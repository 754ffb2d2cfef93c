import type { ComponentChildren } from 'preact';
import { useId } from 'preact/hooks';

interface Props<T> {
  label: string;
  hint?: string;
  hidesLabel?: boolean;
  value: T;
  onChange: (value: T) => void;
}

/** Fits into every integer field of the API, also as a number of gigabytes. */
const MAX_NUMBER = 2_000_000_000;

type Identity = { id: string; 'aria-describedby'?: string };

function Field({
  label,
  hint,
  hidesLabel,
  children,
}: Pick<Props<string>, 'label' | 'hint' | 'hidesLabel'> & { children: (identity: Identity) => ComponentChildren }) {
  const id = useId();
  return (
    <div class="field">
      <label for={id} class={hidesLabel ? 'unseen' : undefined}>
        {label}
      </label>
      {children({ id, 'aria-describedby': hint && `${id}-hint` })}
      {hint && <small id={`${id}-hint`}>{hint}</small>}
    </div>
  );
}

const bind = ({ value, onChange }: Props<string>) => ({
  value,
  onInput: (event: { currentTarget: { value: string } }) => onChange(event.currentTarget.value),
});

export const TextField = (props: Props<string> & { required?: boolean; placeholder?: string; autocomplete?: string; error?: string }) => (
  <Field {...props}>
    {(identity) => (
      <input
        type="text"
        ref={(input) => input?.setCustomValidity(props.error ?? '')}
        aria-invalid={props.error ? true : undefined}
        {...identity}
        {...bind(props)}
        required={props.required}
        placeholder={props.placeholder}
        autocomplete={props.autocomplete ?? 'off'}
      />
    )}
  </Field>
);

export const PasswordField = (props: Props<string>) => (
  <Field {...props}>
    {(identity) => <input type="password" {...identity} {...bind(props)} required autocomplete="current-password" />}
  </Field>
);

export const NumberField = (
  props: Props<string> & { min?: number; max?: number; step?: 'any'; required?: boolean; placeholder?: string },
) => (
  <Field {...props}>
    {(identity) => (
      <input
        type="number"
        {...identity}
        {...bind(props)}
        min={props.min ?? 0}
        max={props.max ?? MAX_NUMBER}
        step={props.step}
        required={props.required}
        placeholder={props.placeholder}
      />
    )}
  </Field>
);

export const LinesField = (props: Props<string>) => (
  <Field {...props}>{(identity) => <textarea {...identity} {...bind(props)} rows={3} spellcheck={false} />}</Field>
);

export const Select = (props: Props<string> & { options: Record<string, string> }) => (
  <Field {...props}>
    {(identity) => (
      <select {...identity} {...bind(props)}>
        {Object.entries(props.options).map(([value, name]) => (
          <option key={value} value={value}>
            {name}
          </option>
        ))}
      </select>
    )}
  </Field>
);

export const Checkbox = ({ label, hidesLabel, value, onChange }: Props<boolean>) => (
  <label class="check">
    <input type="checkbox" checked={value} onChange={(event) => onChange(event.currentTarget.checked)} />
    <span class={hidesLabel ? 'unseen' : undefined}>{label}</span>
  </label>
);

export const Segments = ({ label, value, onChange, options }: Props<string> & { options: Record<string, string> }) => (
  <fieldset class="segments" aria-label={label}>
    {Object.entries(options).map(([key, name]) => (
      <button key={key} type="button" aria-pressed={key === value} onClick={() => onChange(key)}>
        {name}
      </button>
    ))}
  </fieldset>
);
