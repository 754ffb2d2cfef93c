/** The API sends 64-bit numbers as strings. */
export type Count = string | number;

const LOCALE = navigator.languages.find((language) => /^en-[A-Z]{2}$/.test(language)) ?? 'en';
const whole = new Intl.NumberFormat(LOCALE, { maximumFractionDigits: 0 });
const rounded = new Intl.NumberFormat(LOCALE, { maximumSignificantDigits: 3 });
const plurals = new Intl.PluralRules(LOCALE);
const time = { hour: '2-digit', minute: '2-digit', hourCycle: 'h23' } as const;
const dateFormat = (options: Intl.DateTimeFormatOptions) => {
  const format = new Intl.DateTimeFormat(LOCALE, options);
  return (value: string | number) => format.format(new Date(value));
};

export const number = (value: Count) => whole.format(Number(value));
export const compact = new Intl.NumberFormat(LOCALE, { notation: 'compact', maximumSignificantDigits: 3 }).format;
export const list = (items: string[]) => new Intl.ListFormat(LOCALE).format(items);
export const counted = (value: Count, one: string, other = `${one}s`) =>
  `${number(value)} ${plurals.select(Number(value)) === 'one' ? one : other}`;
export const share = (part: Count, total: Count) => (Number(total) > 0 ? Number(part) / Number(total) : 0);
export const percent = (fraction: number) => `${Math.floor(fraction * 100)} %`;
export const shortId = (id: string) => (id.length > 18 ? `${id.slice(0, 8)}…${id.slice(-6)}` : id);

export const clock = dateFormat(time);
export const clockWithSeconds = dateFormat({ ...time, second: '2-digit' });
const dayAndTime = dateFormat({ day: 'numeric', month: 'short', ...time });
const dayAndYear = dateFormat({ dateStyle: 'medium' });
export const date = (value: string) => (new Date(value).getFullYear() === new Date().getFullYear() ? dayAndTime : dayAndYear)(value);
export const utc = (value: string) => `${value.slice(0, 19).replace('T', ' ')} UTC`;

export function bytes(value: Count) {
  const units = ['B', 'kB', 'MB', 'GB', 'TB', 'PB', 'EB'];
  const power = Math.floor(Math.log10(Math.max(1, Number(Number(value).toPrecision(3)))) / 3);
  return `${rounded.format(Number(value) / 1000 ** power)} ${units[power]}`;
}

/** Formats seconds, or a duration of the API such as "90s". */
export function duration(value: Count) {
  const seconds = Number.parseFloat(String(value));
  if (seconds < 100) return `${number(seconds)} s`;
  if (seconds < 6000) return `${number(seconds / 60)} min`;
  return seconds < 172_800 ? `${number(seconds / 3600)} h` : counted(Math.round(seconds / 86_400), 'day');
}

/** Spells out the characters that could hide or reorder text. Joiners stay: scripts and emoji need them. */
export const visible = (value: string) =>
  value.replace(
    /[\p{Cc}\p{Bidi_Control}\u200b\u2028\u2029\ufeff]/gu,
    (mark) => `‹U+${mark.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0')}›`,
  );
