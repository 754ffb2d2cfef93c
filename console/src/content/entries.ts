import type { ContentEntry } from '../api/schema';

/** An entry with its path below the pin. */
export type Listed = ContentEntry & { path: string };

/** The pin that a page shows. */
export interface Place {
  cid: string;
  /** Returns the page of a path below it. For the newest version of a folder, that page follows later changes. */
  linkTo: (path: string) => string;
}

export const joinPath = (...parts: string[]) => parts.filter(Boolean).join('/');
export const parentOf = (path: string) => path.slice(0, Math.max(0, path.lastIndexOf('/')));

export const isFolder = (entry: ContentEntry) => entry.type === 'ENTRY_TYPE_DIRECTORY';
export const hasImageName = (name: string) => /\.(png|jpe?g|gif|webp|avif|bmp|ico|svg)$/i.test(name);
export const isImage = ({ type, name }: ContentEntry) => type === 'ENTRY_TYPE_FILE' && hasImageName(name);
