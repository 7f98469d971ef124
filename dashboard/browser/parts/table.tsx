/** A table whose numeric columns can be sorted. On a narrow screen, each row becomes a block of labelled values. */

import type { ComponentChildren } from 'preact';
import { useContext } from 'preact/hooks';
import { LIST_ROWS } from '../../reports/api.ts';
import { count, type Format } from '../format.ts';
import { useSetting } from '../state.ts';
import { CardTitle } from './layout.tsx';

export interface Column<Row> {
  readonly title: string;
  /** A wide column takes the spare width, and a line of its own on a narrow screen. */
  readonly kind?: 'number' | 'wide' | 'action' | undefined;
  readonly cell: (row: Row) => ComponentChildren;
  readonly sortKey?: (row: Row) => number;
}

export function column<Row>(title: string, cell: Column<Row>['cell'], kind?: 'action'): Column<Row> {
  return { title, cell, kind };
}

export function wideColumn<Row>(title: string, cell: Column<Row>['cell']): Column<Row> {
  return { title, cell, kind: 'wide' };
}

export function numeric<Row>(title: string, value: (row: Row) => number | null, format: Format): Column<Row> {
  return { title, kind: 'number', cell: (row) => format(value(row)), sortKey: (row) => value(row) ?? -1 };
}

interface TableProps<Row> {
  readonly columns: readonly Column<Row>[];
  readonly rows: readonly Row[];
  /** Identifies a row across refreshes, so that its buttons keep the focus. */
  readonly keyOf: (row: Row) => string | number;
  /** Shown instead of a table without rows. */
  readonly empty: ComponentChildren;
  /** The number of rows that are shown after sorting. */
  readonly limit?: number;
  /** The length of the whole list, if the server has sent only its top rows. */
  readonly total?: number;
}

/** Says that a list is longer than what it shows. */
export function CutNote({ shown, total }: { readonly shown: number; readonly total: number }) {
  return total > shown ? <p class="quiet">{`The first ${count(shown)} of ${count(total)} are shown.`}</p> : null;
}

export function Table<Row>({ columns, rows, keyOf, empty, limit = LIST_ROWS, total = rows.length }: TableProps<Row>) {
  const [sortedBy, setSortedBy] = useSetting(`sort-${useContext(CardTitle).toLowerCase().replaceAll(' ', '-')}`);
  if (rows.length === 0) return <>{empty}</>;
  const sortKey = columns.find(({ title }) => title === sortedBy)?.sortKey;
  const sorted = sortKey === undefined ? rows : rows.toSorted((a, b) => sortKey(b) - sortKey(a));
  return (
    <div class="scroll">
      <table class="list">
        <thead>
          <tr>
            {columns.map(({ title, kind, sortKey: isSortable }) => (
              <th key={title} scope="col" class={kind} aria-sort={title === sortedBy ? 'descending' : undefined}>
                {isSortable ? (
                  <button type="button" onClick={() => setSortedBy(title === sortedBy ? '' : title)}>
                    {title}
                  </button>
                ) : (
                  <span class={kind === 'action' ? 'unseen' : undefined}>{title}</span>
                )}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {sorted.slice(0, limit).map((row) => (
            <tr key={keyOf(row)}>
              {columns.map(({ title, kind, cell }) => (
                <td key={title} class={kind} data-title={title}>
                  {cell(row)}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
      <CutNote shown={Math.min(limit, rows.length)} total={total} />
    </div>
  );
}
