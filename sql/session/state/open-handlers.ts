/** The tables that a session has opened with HANDLER ... OPEN, and the position in each. */

import { SqlError, sqlErrors, type TableInfo } from '../../../engine/index.ts';
import type { BoundParameter } from '../../protocol/mysql/session-port.ts';
import { isSameTable } from '../../schema/catalog/meta-json.ts';
import type { StatementPlanner } from './statement-planner.ts';

const MAX_HANDLERS = 1_024;

export interface OrderColumn {
  readonly name: string;
  readonly descending: boolean;
}

/** The key values of the last row read, or a position before the first row or after the last. */
export type HandlerPosition = readonly BoundParameter[] | 'start' | 'end';

export interface OpenTable {
  readonly database: string;
  table: TableInfo;
  /** The order of the index that the position refers to, or undefined before the first read. */
  order: readonly OrderColumn[] | undefined;
  indexId: number | undefined;
  position: HandlerPosition;
}

/** One session's open handlers, by lower-case name. */
export class OpenHandlers {
  readonly #tables = new Map<string, OpenTable>();

  get isEmpty(): boolean {
    return this.#tables.size === 0;
  }

  open(name: string, database: string, table: TableInfo): void {
    const key = name.toLowerCase();
    if (this.#tables.has(key)) throw sqlErrors.nonUniqTable(name);
    if (this.#tables.size >= MAX_HANDLERS) throw sqlErrors.tooMany('open handlers', MAX_HANDLERS);
    this.#tables.set(key, { database, table, order: undefined, indexId: undefined, position: 'start' });
  }

  /** Throws error 1109 if the handler is not open, or its table has since been altered or dropped. */
  get(name: string, planner: StatementPlanner): OpenTable {
    const open = this.#tables.get(name.toLowerCase());
    const now = open && currentTableInfo(planner, open);
    if (open !== undefined && now !== undefined && isSameTable(open.table, now)) {
      open.table = now;
      return open;
    }
    this.#tables.delete(name.toLowerCase());
    throw sqlErrors.unknownTable(name, 'HANDLER');
  }

  /** Resets all read positions, for FLUSH TABLES. */
  rewind(): void {
    for (const open of this.#tables.values()) open.order = undefined;
  }

  close(name: string, planner: StatementPlanner): void {
    this.get(name, planner);
    this.#tables.delete(name.toLowerCase());
  }

  clear(): void {
    this.#tables.clear();
  }
}

function currentTableInfo(planner: StatementPlanner, { database, table }: OpenTable): TableInfo | undefined {
  try {
    return planner.storedTable(database, table.name);
  } catch (error) {
    if (error instanceof SqlError) return undefined;
    throw error;
  }
}
