/**
 * Replays the backed-up binlog on a scratch server that has the rows of only some tables.
 *
 * Row events are applied only to those tables, and without foreign key checks. All schema changes are run, because a
 * needed table or view may depend on the definition of another one. A change of an object that is not needed may fail,
 * since a partial backup lacks such objects. Nobody reads the scratch server before the end, so small transactions are
 * merged and large ones are divided.
 */

import {
  EVENT,
  LogStatements,
  type QueryEvent,
  ROWS_FLAG,
  readQuery,
  readTableMap,
  tableNumberOf,
  withRowsFlags,
} from '../../binlog/index.ts';
import { SqlError } from '../../engine/index.ts';
import type { Statement } from '../../parser/index.ts';
import { type ClientSession, type ObjectName, quoteIdentifier, resultOf } from '../../sql/index.ts';
import { LogCursor, type LoggedEvent, type LogToReplay } from '../log-cursor.ts';
import { BackupError } from '../target.ts';
import { type NeededTables, type QualifiedName, qualified, statementOf } from './needed-tables.ts';

const TRANSACTION_BYTES = 1 << 20;

/** A statement to run, and the objects that it changes. */
interface Change {
  readonly text: string;
  readonly objects: readonly ObjectName[];
}

function nameText({ database, table }: QualifiedName): string {
  return `${quoteIdentifier(database)}.${quoteIdentifier(table)}`;
}

/** Returns nothing for a statement that is not a schema change. One that names several tables is divided. */
function changesOf(statement: Statement, { text, database }: QueryEvent): readonly Change[] {
  const named = (name: Parameters<typeof qualified>[0]): QualifiedName => qualified(name, database);
  switch (statement.kind) {
    case 'create-database':
    case 'alter-database':
    case 'drop-database':
      return [{ text, objects: [{ database: statement.name?.name ?? database }] }];
    case 'create-table':
      // The rows of a CREATE TABLE … SELECT follow like any others.
      return [{ text: text.replace('\n) START TRANSACTION', '\n)'), objects: [named(statement.table)] }];
    case 'create-table-like':
    case 'truncate-table':
    case 'create-index':
    case 'drop-index':
      return [{ text, objects: [named(statement.table)] }];
    case 'alter-table': {
      const targets = statement.actions.flatMap((action) => (action.kind === 'rename-table' ? [action.to] : []));
      const exchanged = statement.actions.flatMap((action) =>
        action.kind === 'exchange-partition' ? action.table : [],
      );
      return [{ text, objects: [statement.table, ...targets, ...exchanged].map(named) }];
    }
    case 'rename-table':
      return statement.renames.map(({ from, to }) => ({
        text: `RENAME TABLE ${nameText(named(from))} TO ${nameText(named(to))}`,
        objects: [named(from), named(to)],
      }));
    case 'drop-table':
      return statement.tables.map((name) => ({ text: `DROP TABLE IF EXISTS ${nameText(named(name))}`, objects: [] }));
    case 'drop-view':
      return statement.views.map((name) => ({ text: `DROP VIEW IF EXISTS ${nameText(named(name))}`, objects: [] }));
    case 'create-view':
      return [{ text, objects: [named(statement.view)] }];
    case 'create-program':
    case 'alter-program':
    case 'drop-program': {
      const definition = statement.kind === 'create-program' ? statement.definition : undefined;
      const table = definition?.kind === 'trigger' ? definition.table.name.name : undefined;
      return [{ text, objects: [{ database: named(statement.name).database, table }] }];
    }
    default:
      return [];
  }
}

export class SelectiveReplay {
  readonly #session: ClientSession;
  readonly #needed: NeededTables;
  readonly #statements = new LogStatements();
  /** The TABLE_MAP events of the needed tables in the current transaction, by table number. */
  readonly #maps = new Map<number, Buffer>();
  #uncommittedBytes = 0;
  /** True from XA START until the outcome of that transaction, which is logged right after it. */
  #isInXa = false;
  #hasSavepoint = false;

  constructor(session: ClientSession, needed: NeededTables) {
    this.#session = session;
    this.#needed = needed;
  }

  /** Throws BackupError if a change of a needed table fails. */
  async run(log: LogToReplay, pace: () => Promise<void> | undefined): Promise<void> {
    const cursor = new LogCursor(log);
    await this.#execute('SET autocommit = OFF');
    for await (const event of cursor.events()) {
      await pace();
      try {
        await this.#apply(event);
      } catch (error) {
        if (!(error instanceof SqlError)) throw error;
        throw new BackupError(`${cursor.place}: ${error.message}. Nothing was restored`);
      }
    }
    await this.#end(this.#isInXa ? 'ROLLBACK' : 'COMMIT');
  }

  async #execute(text: string): Promise<void> {
    await resultOf(this.#session, text);
  }

  async #executeEvents(events: Buffer): Promise<void> {
    for (const text of this.#statements.of(events)) await this.#execute(text);
  }

  async #end(outcome: 'COMMIT' | 'ROLLBACK'): Promise<void> {
    await this.#execute(outcome);
    this.#uncommittedBytes = 0;
    this.#isInXa = false;
  }

  async #apply(event: LoggedEvent): Promise<void> {
    const { type, body, bytes } = event;
    switch (type) {
      case EVENT.formatDescription:
        return this.#executeEvents(bytes);
      case EVENT.gtid:
        this.#maps.clear();
        this.#hasSavepoint = false;
        return;
      case EVENT.tableMap: {
        const { number, database, name } = readTableMap(body);
        if (this.#needed.has({ database, table: name })) this.#maps.set(number, bytes);
        return;
      }
      case EVENT.writeRows:
      case EVENT.updateRows:
      case EVENT.deleteRows:
        return this.#applyRows(event);
      case EVENT.xaPrepare:
        // The first byte says that the transaction commits in one phase.
        return body[0] === 1 ? this.#end('COMMIT') : undefined;
      case EVENT.query:
        return this.#applyQuery(readQuery(body, event.flags), bytes);
      default:
        return;
    }
  }

  async #applyRows({ body, bytes }: LoggedEvent): Promise<void> {
    const map = this.#maps.get(tableNumberOf(body));
    if (map === undefined) return;
    const rows = withRowsFlags(bytes, ROWS_FLAG.statementEnd | ROWS_FLAG.noForeignKeyChecks);
    await this.#executeEvents(Buffer.concat([map, rows]));
    this.#uncommittedBytes += bytes.length;
    if (this.#uncommittedBytes >= TRANSACTION_BYTES && !this.#isInXa && !this.#hasSavepoint) await this.#end('COMMIT');
  }

  async #applyQuery(event: QueryEvent, bytes: Buffer): Promise<void> {
    const statement = statementOf(event);
    if (statement === undefined) return;
    if (statement.kind === 'xa') {
      if (statement.action === 'end') return;
      await this.#end(statement.action === 'rollback' ? 'ROLLBACK' : 'COMMIT');
      this.#isInXa = statement.action === 'start';
    } else if (statement.kind === 'savepoint' || statement.kind === 'rollback-to-savepoint') {
      this.#hasSavepoint = true;
      await this.#execute(event.text);
    } else await this.#applyChanges(changesOf(statement, event), event, bytes, statement.kind.endsWith('-database'));
  }

  async #applyChanges(
    changes: readonly Change[],
    event: QueryEvent,
    bytes: Buffer,
    isOfDatabase: boolean,
  ): Promise<void> {
    if (changes.length === 0) return;
    await this.#end('COMMIT');
    // A partial backup lacks other databases, which a statement may still use as its default or as a destination.
    const used = isOfDatabase ? [] : [event, ...changes.flatMap(({ objects }) => objects)];
    for (const database of new Set(used.map((each) => each.database)))
      if (database !== '' && !this.#session.session.planner.hasDatabase(database))
        await this.#execute(`CREATE DATABASE ${quoteIdentifier(database)}`);
    const settings = [...this.#statements.of(bytes)].slice(0, -1);
    for (const text of [...settings, 'SET foreign_key_checks = OFF']) await this.#execute(text);
    for (const { text, objects } of changes) {
      try {
        await this.#execute(text);
      } catch (error) {
        if (!(error instanceof SqlError) || objects.some((name) => this.#needed.has(name))) throw error;
      }
    }
  }
}
