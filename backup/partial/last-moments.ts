/**
 * Finds the last moment at which each named database or table existed, for a restore that was given no moment. That is
 * the end of the binlog backup, or the moment before the object was dropped or renamed, which may be in an older chain.
 */

import type { Statement, TableName } from '../../parser/index.ts';
import type { BackedUpSchema, LogPosition, ObjectName } from '../../sql/index.ts';
import type { Manifest } from '../layout.ts';
import { LogCursor, type LoggedTransaction, type LogToReplay } from '../log-cursor.ts';
import type { PlannedChain } from '../restore-plan.ts';
import { objectText } from '../scope.ts';
import { BackupError } from '../target.ts';
import { momentText, timeText } from '../time-text.ts';
import { loggedStatementOf, qualified } from './needed-tables.ts';

export interface ObjectMoment {
  readonly object: ObjectName;
  /** The replay for this object stops here. If undefined, it runs to the end of the chain. */
  readonly before: LogPosition | undefined;
}

/** The objects that are restored from one backup and the binlog after it. */
export interface ChainObjects extends Pick<PlannedChain, 'manifest' | 'log'> {
  readonly moments: readonly ObjectMoment[];
}

export interface SearchOptions {
  schemaOf(manifest: Manifest): Promise<BackedUpSchema>;
  pace(): Promise<void> | undefined;
  warn(message: string): void;
}

/** A rename does not say whether it moves a table or a view. */
type ObjectKind = 'database' | 'table' | 'view' | 'renamed';

/** Follows what has one name through the statements of a binlog. */
class NameHistory {
  readonly object: ObjectName;
  /** Undefined while nothing has the name. */
  kind: ObjectKind | undefined;
  lastDrop: LoggedTransaction | undefined;
  /** The last drop or rename. */
  lastRemoval: LoggedTransaction | undefined;

  constructor(object: ObjectName, { databases }: BackedUpSchema) {
    this.object = object;
    const database = databases.get(object.database);
    if (object.table === undefined) this.kind = database && 'database';
    const table = object.table === undefined ? undefined : database?.tables.get(object.table);
    if (table !== undefined) this.kind = table.view === undefined ? 'table' : 'view';
  }

  follow(statement: Statement, defaultDatabase: string, place: LoggedTransaction): void {
    const isNamed = (name: TableName): boolean => {
      const { database, table } = qualified(name, defaultDatabase);
      return database === this.object.database && table === this.object.table;
    };
    const remove = (): void => {
      if (this.kind !== undefined) [this.kind, this.lastRemoval] = [undefined, place];
    };
    const drop = (): void => {
      if (this.kind !== undefined) this.lastDrop = place;
      remove();
    };
    const rename = (from: TableName, to: TableName): void => {
      if (isNamed(from)) remove();
      if (isNamed(to)) this.kind = 'renamed';
    };
    switch (statement.kind) {
      case 'create-database':
        if (statement.name.name === this.object.database && this.object.table === undefined) this.kind = 'database';
        return;
      case 'drop-database':
        if (statement.name.name === this.object.database) drop();
        return;
      case 'create-table':
      case 'create-table-like':
        if (isNamed(statement.table)) this.kind ??= 'table';
        return;
      case 'create-view':
        if (isNamed(statement.view)) this.kind ??= 'view';
        return;
      // With IF EXISTS, each of these is logged although the name belongs to the other kind.
      case 'drop-table':
        if (this.kind !== 'view' && statement.tables.some(isNamed)) drop();
        return;
      case 'drop-view':
        if (this.kind !== 'table' && statement.views.some(isNamed)) drop();
        return;
      case 'rename-table':
        for (const { from, to } of statement.renames) rename(from, to);
        return;
      case 'alter-table':
        for (const action of statement.actions) if (action.kind === 'rename-table') rename(statement.table, action.to);
        return;
      default:
    }
  }
}

async function followNames(log: LogToReplay, names: readonly NameHistory[], { pace }: SearchOptions): Promise<void> {
  const cursor = new LogCursor(log);
  for await (const event of cursor.events()) {
    await pace();
    const logged = loggedStatementOf(event, /create|drop|rename/i);
    if (logged === undefined) continue;
    for (const name of names) name.follow(logged.statement, logged.database, cursor.transaction);
  }
}

/**
 * Searches the newest chain, and then the earlier ones. Throws BackupError if an object is in none of them, or if a gap
 * hides its last moment.
 */
export async function findLastMoments(
  newest: PlannedChain,
  earlier: AsyncIterable<PlannedChain>,
  objects: readonly ObjectName[],
  options: SearchOptions,
): Promise<readonly ChainObjects[]> {
  const found: ChainObjects[] = [];
  let wanted = objects;
  const search = async (chain: PlannedChain): Promise<void> => {
    const schema = await options.schemaOf(chain.manifest);
    const names = wanted.map((object) => new NameHistory(object, schema));
    if (chain.log !== undefined) await followNames(chain.log, names, options);
    const moments = names.flatMap((name) => lastMomentIn(chain, name, chain === newest, options) ?? []);
    if (moments.length > 0) found.push({ ...chain, moments });
    wanted = wanted.filter((object) => !moments.some((moment) => moment.object === object));
  };
  await search(newest);
  if (wanted.length === 0) return found;
  for await (const chain of earlier) {
    await search(chain);
    if (wanted.length === 0) return found;
  }
  throw new BackupError(
    `${objectText(wanted[0] as ObjectName)} is not in the backup taken at ${timeText(newest.manifest.timeMs)}, nor at any other moment that can be restored: check the name`,
  );
}

/** Returns undefined if the object does not exist at any moment of the chain. */
function lastMomentIn(
  { untilMs, refusal }: PlannedChain,
  { object, kind, lastDrop, lastRemoval }: NameHistory,
  isNewest: boolean,
  { warn }: SearchOptions,
): ObjectMoment | undefined {
  const name = objectText(object);
  const removal = kind === undefined ? lastRemoval : undefined;
  if (kind === undefined && removal === undefined) return undefined;
  if (refusal !== undefined && (removal === undefined || removal.committedMs > untilMs + 1)) throw refusal;
  if (removal !== undefined)
    warn(
      `${name} is restored as it was before it was ${removal === lastDrop ? 'dropped' : 'renamed'} at ${timeText(removal.committedMs)}`,
    );
  else if (!isNewest) warn(`${name} is restored as it was at ${timeText(untilMs)}, because no later backup has it`);
  else if (lastDrop !== undefined)
    warn(
      `${name} was dropped and created again, and the new one is restored. For the former one, restore to ${momentText(lastDrop.committedMs - 1)}`,
    );
  return { object, before: removal };
}
