import type { IconNode } from 'lucide';
import { h } from 'preact';

export const Icon = ({ shape }: { shape: IconNode }) => (
  <svg class="icon" viewBox="0 0 24 24" aria-hidden="true">
    {shape.map(([tag, attributes]) => h(tag, attributes))}
  </svg>
);
