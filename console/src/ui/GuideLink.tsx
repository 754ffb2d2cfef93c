import { text } from '../text';

/** Opens a page of the manual, which `tools/manual.ts` has added to the console, in a new tab. */
export const GuideLink = ({ page }: { page: keyof typeof text.guides }) => (
  <a href={`/console/${import.meta.env.MANUAL}/${page}.html`} target="_blank" rel="noreferrer">
    {text.guide(text.guides[page])}
  </a>
);
