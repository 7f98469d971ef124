/**
 * Decides which tables a point-in-time restore of some databases or tables has to follow through the binlog. A table
 * that has the wanted name at the recovery point may have had another name before, or got rows from another table
 * through EXCHANGE PARTITION. The result is a set of names that is closed under those moves, at whatever time they
 * happened. Foreign keys add nothing, because the binlog has the rows that cascades change.
 */

import { EVENT, type ParsedEvent, readQuery } from '../../binlog/index.ts';
import { parse, type Statement, type TableName } from '../../parser/index.ts';
import { type ObjectName, parseSqlMode, sqlModeFromNumber } from '../../sql/index.ts';
import { LogCursor, type LogToReplay } from '../log-cursor.ts';

export interface QualifiedName {
  readonly database: string;
  readonly table: string;
}

/** Rows of the table `from` become rows of the table `to`. */
interface TableMove {
  readonly from: QualifiedName;
  readonly to: QualifiedName;
}

export function qualified({ schema, name }: TableName, database: string): QualifiedName {
  return { database: schema?.name ?? database, table: name.name };
}

interface ParsedStatement {
  readonly statement: Statement;
  /** The default database. */
  readonly database: string;
}

/** Parses the event if it is a statement whose text matches `words`. Throws SqlError. */
export function loggedStatementOf({ type, body, flags }: ParsedEvent, words: RegExp): ParsedStatement | undefined {
  if (type !== EVENT.query) return undefined;
  const { text, sqlMode, database } = readQuery(body, flags);
  if (!words.test(text) || /^(GRANT|REVOKE|(CREATE|ALTER) USER) /i.test(text)) return undefined;
  return { statement: parse(text, { sqlMode: parseSqlMode(sqlModeFromNumber(sqlMode)) }), database };
}

function tableMovesOf({ statement, database }: ParsedStatement): readonly TableMove[] {
  const move = (from: TableName, to: TableName): TableMove => ({
    from: qualified(from, database),
    to: qualified(to, database),
  });
  if (statement.kind === 'rename-table') return statement.renames.map(({ from, to }) => move(from, to));
  if (statement.kind !== 'alter-table') return [];
  return statement.actions.flatMap((action) => {
    if (action.kind === 'rename-table') return [move(statement.table, action.to)];
    if (action.kind !== 'exchange-partition') return [];
    return [move(statement.table, action.table), move(action.table, statement.table)];
  });
}

function keyOf({ database, table }: ObjectName): string {
  return JSON.stringify([database, table]);
}

export class NeededTables {
  /** A whole database has the key of a name without a table. */
  readonly #tableNameKeys: Set<string>;

  private constructor(wanted: readonly ObjectName[], moves: readonly TableMove[]) {
    this.#tableNameKeys = new Set(wanted.map(keyOf));
    for (let size = 0; size < this.#tableNameKeys.size;) {
      size = this.#tableNameKeys.size;
      for (const { from, to } of moves) if (this.has(to)) this.#tableNameKeys.add(keyOf(from));
    }
  }

  /** Reads the log once. */
  static async find(
    log: LogToReplay,
    wanted: readonly ObjectName[],
    pace: () => Promise<void> | undefined,
  ): Promise<NeededTables> {
    const cursor = new LogCursor(log);
    const moves = new Map<string, TableMove>();
    for await (const event of cursor.events()) {
      await pace();
      const logged = loggedStatementOf(event, /rename|exchange/i);
      for (const move of logged === undefined ? [] : tableMovesOf(logged)) moves.set(JSON.stringify(move), move);
    }
    return new NeededTables(wanted, [...moves.values()].reverse());
  }

  /** A name without a table asks whether the whole database is needed. */
  has(name: ObjectName): boolean {
    return this.#tableNameKeys.has(keyOf(name)) || this.#tableNameKeys.has(keyOf({ database: name.database }));
  }
}
