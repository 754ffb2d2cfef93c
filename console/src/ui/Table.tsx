import type { ComponentChildren } from 'preact';

export interface Column<T> {
  title: string;
  cell: (row: T) => ComponentChildren;
  kind?: 'number' | 'actions' | 'wide';
}

/** A table whose rows become cards on a phone. */
export function Table<T>({ rows, rowKey, columns }: { rows: T[]; rowKey: (row: T) => string; columns: (Column<T> | false)[] }) {
  const shown = columns.filter((column) => column !== false);
  return (
    <table class="table">
      <thead>
        <tr>
          {shown.map(({ title, kind }) => (
            <th key={title} scope="col" class={kind}>
              <span class={kind === 'actions' ? 'unseen' : undefined}>{title}</span>
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {rows.map((row) => (
          <tr key={rowKey(row)}>
            {shown.map(({ title, kind, cell }) => (
              <td key={title} class={kind} data-title={title}>
                <div>{cell(row)}</div>
              </td>
            ))}
          </tr>
        ))}
      </tbody>
    </table>
  );
}
