import { CircleCheck, CircleDashed, CircleX, Clock, TriangleAlert } from 'lucide';
import type { ComponentChildren } from 'preact';
import { Icon } from './Icon';

export const SIGNS = { good: CircleCheck, busy: Clock, warning: TriangleAlert, bad: CircleX, neutral: CircleDashed };
export type Tone = keyof typeof SIGNS;
type Props = { tone: Tone; children: ComponentChildren };

/** A state as word and sign, never as colour alone. */
export const Status = ({ tone, children }: Props) => (
  <span class={`status ${tone}`}>
    <Icon shape={SIGNS[tone]} />
    <span>{children}</span>
  </span>
);

export const Notice = ({ tone, children, actions, role }: Props & { actions?: ComponentChildren; role?: 'alert' | 'status' }) => (
  <div class={`notice ${tone}`} role={role}>
    <Icon shape={SIGNS[tone]} />
    <div class="message">{children}</div>
    {actions && <div class="row">{actions}</div>}
  </div>
);
