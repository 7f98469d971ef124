/**
 * A CDC consumer that uses @vlasky/zongji, loaded from the directory in the first argument. A position has the form
 * FILE:OFFSET.
 */

import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Change, Row, Value } from '../change-applier.ts';

type Columns = Readonly<Record<string, unknown>>;

interface LogEvent {
  readonly nextPosition: number;
  readonly tableId?: number;
  readonly tableMap?: Readonly<Record<number, { readonly parentSchema: string; readonly tableName: string }>>;
  readonly rows?: readonly (Columns | { readonly before: Columns; readonly after: Columns })[];
  readonly schema?: string;
  readonly query?: string;
  getEventName(): string;
}

interface ZongJi {
  readonly options: { readonly filename: string };
  on(event: 'binlog', listener: (event: LogEvent) => void): void;
  on(event: 'error', listener: (error: Error) => void): void;
  start(options: object): void;
}

const [modules = '', host, port, user, password, , position = ''] = process.argv.slice(2);
const { default: Reader } = (await import(pathToFileURL(join(modules, '@vlasky', 'zongji', 'index.js')).href)) as {
  readonly default: new (options: object) => ZongJi;
};

function changeValue(value: unknown): Value {
  if (value === null || value === undefined) return null;
  return Buffer.isBuffer(value) ? { hex: value.toString('hex') } : String(value);
}

function rowOf(columns: Columns): Row {
  return Object.fromEntries(Object.entries(columns).map(([name, value]) => [name, changeValue(value)]));
}

function print(change: Change): void {
  process.stdout.write(`${JSON.stringify(change)}\n`);
}

function printRows(event: LogEvent): void {
  const map = event.tableMap?.[event.tableId ?? 0];
  if (map?.parentSchema.startsWith('followed') !== true) return;
  const place = { database: map.parentSchema, table: map.tableName };
  for (const row of event.rows ?? []) {
    if (event.getEventName() === 'updaterows') {
      const { before, after } = row as { before: Columns; after: Columns };
      print({ ...place, before: rowOf(before), after: rowOf(after) });
    } else {
      print({ ...place, [event.getEventName() === 'deleterows' ? 'before' : 'after']: rowOf(row as Columns) });
    }
  }
}

const zongji = new Reader({
  host,
  port: Number(port),
  user,
  password,
  dateStrings: true,
  jsonStrings: true,
  timezone: 'Z',
});
zongji.on('error', (error) => {
  console.error(error);
  process.exit(1);
});
zongji.on('binlog', (event) => {
  const kind = event.getEventName();
  if (event.rows !== undefined) printRows(event);
  const isDefinition = kind === 'query' && !/^(BEGIN|COMMIT|SAVEPOINT|ROLLBACK)/.test(event.query ?? '');
  if (isDefinition) print({ database: event.schema ?? '', statement: event.query ?? '' });
  if (isDefinition || kind === 'xid') print({ commit: `${zongji.options.filename}:${event.nextPosition}` });
});
const [filename, offset] = position.split(':');
zongji.start({ serverId: 3104, filename, position: Number(offset) });
process.stdin.on('end', () => process.exit(0)).resume();
