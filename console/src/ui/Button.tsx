import type { IconNode } from 'lucide';
import type { ComponentChildren } from 'preact';
import { Icon } from './Icon';

export interface ButtonProps {
  children?: ComponentChildren;
  icon?: IconNode;
  kind?: 'primary' | 'danger' | 'quiet';
  /** The name of a button without text. */
  label?: string;
  /** Ignores clicks but keeps the focus, which a disabled button would lose. */
  isBlocked?: boolean;
  /** Without it, the button submits its form. */
  onClick?: () => void;
}

export const Button = ({ children, icon, kind, label, isBlocked, onClick }: ButtonProps) => (
  <button
    type={onClick ? 'button' : 'submit'}
    class={`button ${kind ?? ''}`}
    aria-label={label}
    title={label}
    aria-disabled={isBlocked}
    onClick={(event) => (isBlocked ? event.preventDefault() : onClick?.())}
  >
    {icon && <Icon shape={icon} />}
    {children}
  </button>
);
