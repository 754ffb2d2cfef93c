import type { Tone } from './Status';

/** Illustrates a fraction that the text beside it states. */
export const Bar = ({ fraction, tone = 'busy' }: { fraction: number; tone?: Tone }) => (
  <span class={`bar ${tone}`}>
    <span style={{ inlineSize: `${Math.min(fraction, 1) * 100}%` }} />
  </span>
);

export const fillTone = (fraction: number): Tone => (fraction >= 1 ? 'bad' : fraction >= 0.9 ? 'warning' : 'busy');
