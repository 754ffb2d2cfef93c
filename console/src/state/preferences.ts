import { computed, effect, signal } from '@preact/signals';

function stored(name: string, fallback: string) {
  const value = signal(localStorage.getItem(name) ?? fallback);
  effect(() => localStorage.setItem(name, value.value));
  return value;
}

export const theme = stored('theme', 'system');
export const shortcuts = stored('shortcuts', 'on');

const darkSystem = matchMedia('(prefers-color-scheme: dark)');
const isSystemDark = signal(darkSystem.matches);
darkSystem.onchange = ({ matches }) => {
  isSystemDark.value = matches;
};

export const isDark = computed(() => (theme.value === 'system' ? isSystemDark.value : theme.value === 'dark'));
effect(() => {
  document.documentElement.classList.toggle('dark', isDark.value);
});
