/** A model of two tables with a unique key and a foreign key, on which statements run one at a time. */

export type TableName = 'parent' | 'child';

export interface Row {
  readonly id: number;
  /** Unique in `parent`. In `child` it references `parent.id`. */
  readonly r: number | null;
  readonly k: number;
  readonly v: number;
}

/** The rows by table and id, such as `child 3`. Rows are immutable, so a changed row is another object. */
export type Rows = Map<string, Row>;
export type Action = 'RESTRICT' | 'CASCADE' | 'SET NULL';

/** A statement would break a unique key or the foreign key. */
export class Violation extends Error {}

export function rowKey(table: TableName, id: number): string {
  return `${table} ${id}`;
}

export function rowText({ id, r, k, v }: Row): string {
  return `${id},${r ?? 'NULL'},${k},${v}`;
}

export class Tables {
  readonly rows: Rows;
  /** The keys of the rows that a query has returned. */
  readonly returned: string[] = [];
  readonly #action: Action;

  /** The rows are copied. */
  constructor(rows: ReadonlyMap<string, Row>, action: Action) {
    this.rows = new Map(rows);
    this.#action = action;
  }

  /** Returns the matching rows in the order of their ids. */
  select(table: TableName, test: (row: Row) => boolean = () => true): Row[] {
    const rows = [...this.rows].filter(([key, row]) => key.startsWith(table) && test(row));
    return rows.map(([, row]) => row).sort((left, right) => left.id - right.id);
  }

  /** Formats rows as the result of a query. */
  show(table: TableName, rows: readonly Row[]): string {
    this.returned.push(...rows.map(({ id }) => rowKey(table, id)));
    return rows.length === 0 ? 'empty' : rows.map(rowText).join(' | ');
  }

  /** Returns the rows that have one of the row's unique values, the one with its id first. */
  duplicates(table: TableName, { id, r }: Row): Row[] {
    const others = this.select(table, (row) => table === 'parent' && row.id !== id && r !== null && row.r === r);
    return [...this.select(table, (row) => row.id === id), ...others];
  }

  isOrphan(table: TableName, { r }: Row): boolean {
    return table === 'child' && r !== null && !this.rows.has(rowKey('parent', r));
  }

  insert(table: TableName, row: Row): void {
    if (this.duplicates(table, row).length > 0 || this.isOrphan(table, row)) throw new Violation();
    this.rows.set(rowKey(table, row.id), row);
  }

  /** Returns the number of changed rows. */
  update(table: TableName, row: Row, changes: Partial<Row>): number {
    const after = { ...row, ...changes };
    if (rowText(after) === rowText(row)) return 0;
    this.rows.delete(rowKey(table, row.id));
    this.insert(table, after);
    if (table === 'parent' && after.id !== row.id) this.#cascade(row.id, after.id);
    return 1;
  }

  /** Returns the number of deleted rows. */
  delete(table: TableName, rows: readonly Row[]): number {
    for (const { id } of rows) {
      this.rows.delete(rowKey(table, id));
      if (table === 'parent') this.#cascade(id, undefined);
    }
    return rows.length;
  }

  /** `newId` is undefined if the parent was deleted. */
  #cascade(oldId: number, newId: number | undefined): void {
    for (const child of this.select('child', ({ r }) => r === oldId)) {
      if (this.#action === 'RESTRICT') throw new Violation();
      const r = this.#action === 'SET NULL' ? null : newId;
      if (r === undefined) this.delete('child', [child]);
      else this.update('child', child, { r });
    }
  }

  /** Returns whether the unique key and the foreign key hold. */
  isConsistent(): boolean {
    return (
      this.select('parent').every((row) => this.duplicates('parent', row).length === 1) &&
      this.select('child').every((row) => !this.isOrphan('child', row))
    );
  }
}
