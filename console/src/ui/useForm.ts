import { useState } from 'preact/hooks';

/**
 * Holds the values of a form, and knows which of them the user has changed. An edit must send only those, because the others are as old
 * as the form, and would undo what somebody else has changed meanwhile.
 */
export function useForm<T extends object>(initial: T) {
  const [original] = useState(initial);
  const [values, setValues] = useState(original);
  const update = (changed: Partial<T>) => setValues((last) => ({ ...last, ...changed }));
  const isChanged = (...names: (keyof T)[]) => names.some((name) => JSON.stringify(values[name]) !== JSON.stringify(original[name]));
  const changes = Object.fromEntries(Object.entries(values).filter(([name]) => isChanged(name as keyof T))) as Partial<T>;
  /** Returns the properties of the field for a value. */
  const bind = <Name extends keyof T>(name: Name) => ({
    value: values[name],
    onChange: (value: T[Name]) => setValues((last) => ({ ...last, [name]: value })),
  });
  return { original, values, changes, update, isChanged, bind };
}
