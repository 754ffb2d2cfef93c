import type { IconNode } from 'lucide';
import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { visible } from '../format';
import { text } from '../text';
import { Icon } from './Icon';
import { UserText } from './UserText';

interface Props {
  title: string;
  actions?: ComponentChildren;
  children?: ComponentChildren;
}

export function Page({ title, actions, children }: Props) {
  const heading = useRef<HTMLHeadingElement>(null);
  useLayoutEffect(() => heading.current?.focus({ preventScroll: true }), []);
  useLayoutEffect(() => {
    document.title = `${visible(title)} · ${text.product}`;
  }, [title]);
  return (
    <>
      <div class="row apart">
        <h1 ref={heading} tabIndex={-1}>
          <UserText>{title}</UserText>
        </h1>
        <div class="row">{actions}</div>
      </div>
      {children}
    </>
  );
}

export const Card = ({ title, actions, children }: Props) => (
  <section class="card" aria-label={title}>
    <header class="row apart">
      <h2>{title}</h2>
      <div class="row">{actions}</div>
    </header>
    {children}
  </section>
);

export const Empty = ({ icon, children, actions }: Omit<Props, 'title'> & { icon: IconNode }) => (
  <div class="empty">
    <Icon shape={icon} />
    <p>{children}</p>
    {actions && <div class="row">{actions}</div>}
  </div>
);

/** An entry of a description list. */
export const Fact = ({ title, children }: Omit<Props, 'actions'>) => (
  <div>
    <dt>{title}</dt>
    <dd>{children}</dd>
  </div>
);
