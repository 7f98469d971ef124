/**
 * Decides whether InnoDB's rules allow a history. It does not ask which statements waited or which transaction lost a
 * deadlock. It searches for an order of the statements that agrees with the times at which they ran, such that:
 *
 * 1. Each statement has the model's result on the committed rows plus the transaction's own writes. A plain read under
 *    REPEATABLE READ sees the snapshot of the first such read instead.
 * 2. No row that a transaction has written or returned from a locking read is changed by another before it commits.
 * 3. Under REPEATABLE READ and SERIALIZABLE, running the transaction's writes and locking reads again at its commit gives
 *    the same results and rows. The committed transactions are thus serializable in commit order. Under SERIALIZABLE, all
 *    reads are locking reads.
 * 4. The unique key and the foreign key hold after each commit.
 *
 * A READ COMMITTED statement that handles several rows may see a part of a concurrent commit. A history that has such a
 * statement and no such order is undecided, provided that the keys hold at the end.
 */

import { NEVER_ENDS, type Played } from '../player.ts';
import type { Level } from '../scenario-file.ts';
import { FINAL_READS, type Interleaving, type RandomStep } from './generate.ts';
import { type Action, type Row, type Rows, rowKey, rowText, Tables, Violation } from './model.ts';
import type { Statement } from './statements.ts';

export type Verdict = { readonly kind: 'allowed' | 'undecided' } | { readonly kind: 'fault'; readonly reason: string };

/** A statement can break several constraints, so it does not matter which one is reported. */
const VIOLATION = /^error (1062|1451|1452|1761) /;
const VIOLATED = 'a constraint violation';
const DEADLOCK = 'error 1213';

type Event = RandomStep & Played;
/** Rows by key. An undefined row is deleted or missing. */
type Changes = ReadonlyMap<string, Row | undefined>;

interface Transaction {
  readonly snapshot: Rows | undefined;
  readonly writes: Changes;
  /** The committed versions of the rows that it has locked. */
  readonly locked: Changes;
  /** The statements that must give the same results at its commit. */
  readonly repeatable: readonly (readonly [Statement, result: string])[];
}

interface State {
  readonly committed: Rows;
  readonly open: ReadonlyMap<string, Transaction | undefined>;
}

const NEW_TRANSACTION: Transaction = { snapshot: undefined, writes: new Map(), locked: new Map(), repeatable: [] };

function withChanges(rows: Rows, changes: Changes): Rows {
  const result = new Map(rows);
  for (const [key, row] of changes) {
    if (row === undefined) result.delete(key);
    else result.set(key, row);
  }
  return result;
}

function textOf(rows: Rows): string {
  return [...rows]
    .map(([key, row]) => `${key}: ${rowText(row)}`)
    .sort()
    .join('; ');
}

function execute(statement: Statement, rows: Rows, action: Action): { result: string; tables: Tables } {
  const tables = new Tables(rows, action);
  try {
    const result = statement.run(tables);
    return { result: typeof result === 'string' ? result : result === 0 ? 'ok' : `ok ${result}`, tables };
  } catch (error) {
    if (!(error instanceof Violation)) throw error;
    return { result: VIOLATED, tables: new Tables(rows, action) };
  }
}

/** The methods that advance the state return a string if a rule is broken. */
class Search {
  readonly #interleaving: Interleaving;
  /** The broken rule of the order that got furthest. */
  reason = '';
  #fewestLeft = Number.POSITIVE_INFINITY;

  constructor(interleaving: Interleaving) {
    this.#interleaving = interleaving;
  }

  findsOrder(state: State, events: readonly Event[]): boolean {
    if (events.length === 0) return true;
    const firstEnd = Math.min(...events.map(({ ended }) => ended));
    for (const event of events.filter(({ sent }) => sent < firstEnd)) {
      const next = this.#apply(state, event);
      if (typeof next !== 'string') {
        if (
          this.findsOrder(
            next,
            events.filter((other) => other !== event),
          )
        )
          return true;
      } else if (events.length < this.#fewestLeft) {
        this.#fewestLeft = events.length;
        this.reason = `${event.session}: ${event.sql}: ${next}`;
      }
    }
    return false;
  }

  #apply({ committed, open }: State, event: Event): State | string {
    const { session, sql, statement, outcome } = event;
    const level = this.#interleaving.levels.get(session) ?? 'RR';
    const stateWith = (transaction: Transaction | undefined, rows = committed): State => ({
      committed: rows,
      open: new Map(open).set(session, transaction),
    });
    if (sql === 'ROLLBACK' || outcome.startsWith(DEADLOCK)) return stateWith(undefined);
    if (statement === undefined && outcome !== 'ok') return `it returned ${outcome}`;
    if (sql === 'BEGIN') return stateWith(NEW_TRANSACTION);
    const before = open.get(session) ?? NEW_TRANSACTION;
    const after = statement === undefined ? before : this.#run(committed, before, level, statement, outcome);
    if (typeof after === 'string') return after;
    if (statement !== undefined && open.get(session) !== undefined) return stateWith(after);
    const rows = this.#commit(committed, after, level);
    return typeof rows === 'string' ? rows : stateWith(undefined, rows);
  }

  #run(committed: Rows, own: Transaction, level: Level, statement: Statement, outcome: string): Transaction | string {
    const isPlain = statement.kind === 'plain read' && level !== 'SER';
    const snapshot = isPlain && level === 'RR' ? (own.snapshot ?? committed) : undefined;
    const before = withChanges(snapshot ?? committed, own.writes);
    const { result, tables } = execute(statement, before, this.#interleaving.action);
    if (result !== (VIOLATION.test(outcome) ? VIOLATED : outcome)) return `it returned ${outcome} instead of ${result}`;
    if (isPlain) return { ...own, snapshot };
    const written = [...before.keys(), ...tables.rows.keys()].filter((key) => before.get(key) !== tables.rows.get(key));
    const locked = [...written, ...tables.returned].map((key) => [key, committed.get(key)] as const);
    return {
      snapshot: own.snapshot,
      writes: new Map([...own.writes, ...written.map((key) => [key, tables.rows.get(key)] as const)]),
      locked: new Map([...locked, ...own.locked]),
      repeatable: [...own.repeatable, [statement, result]],
    };
  }

  #commit(committed: Rows, { writes, locked, repeatable }: Transaction, level: Level): Rows | string {
    const { action } = this.#interleaving;
    for (const [key, row] of locked) {
      if (committed.get(key) !== row) return `another transaction has changed ${key}, which was locked`;
    }
    const rows = withChanges(committed, writes);
    if (!new Tables(rows, action).isConsistent()) return `a constraint is broken in ${textOf(rows)}`;
    if (level === 'RC') return rows;
    let serial = committed;
    for (const [statement, earlier] of repeatable) {
      const { result, tables } = execute(statement, serial, action);
      if (result !== earlier) return `"${statement.sql}" gave ${earlier}, but at the commit it gives ${result}`;
      serial = tables.rows;
    }
    return textOf(serial) === textOf(rows) ? rows : `it leaves ${textOf(rows)} instead of ${textOf(serial)}`;
  }
}

function overlap(one: Event, other: Event): boolean {
  return one !== other && one.sent < other.ended && other.sent < one.ended;
}

function maySeePartOfCommit({ levels }: Interleaving, events: readonly Event[]): boolean {
  const inTransaction = new Set(events.filter(({ sql }) => sql === 'BEGIN').map(({ session }) => session));
  const commits = events.filter(
    ({ session, sql, statement }) => sql === 'COMMIT' || (statement?.kind === 'write' && !inTransaction.has(session)),
  );
  return events.some(
    (event) =>
      levels.get(event.session) === 'RC' &&
      event.statement?.isSingleRow === false &&
      event.statement.kind !== 'plain read' &&
      commits.some((commit) => overlap(event, commit)),
  );
}

function endsConsistent(events: readonly Event[]): boolean {
  const rows: Rows = new Map();
  for (const [at, { outcome }] of events.slice(-FINAL_READS.length).entries()) {
    for (const text of outcome === 'empty' ? [] : outcome.split(' | ')) {
      const [id = 0, r = 0, k = 0, v = 0] = text.split(',').map(Number);
      rows.set(rowKey(at === 0 ? 'parent' : 'child', id), { id, r: Number.isNaN(r) ? null : r, k, v });
    }
  }
  return new Tables(rows, 'RESTRICT').isConsistent();
}

/** `played` has an entry for each of the interleaving's steps and then for each of `FINAL_READS`. */
export function judge(interleaving: Interleaving, played: readonly Played[]): Verdict {
  const events = [...interleaving.steps, ...FINAL_READS]
    .map((step, at): Event => ({ ...step, ...(played[at] as Played) }))
    .filter(({ outcome }) => outcome !== 'skipped');
  for (const event of events) {
    const { session, sql, outcome } = event;
    const isDeadlock = outcome.startsWith(DEADLOCK);
    const isError = outcome.startsWith('error') && !isDeadlock && !VIOLATION.test(outcome);
    if (isError || outcome === NEVER_ENDS || outcome === 'disconnected') {
      return { kind: 'fault', reason: `${session}: ${sql}: ${outcome}` };
    }
    if (isDeadlock && !events.some((other) => overlap(event, other))) {
      return { kind: 'fault', reason: `${session}: ${sql}: a deadlock was reported, but no other session was waiting` };
    }
  }
  const search = new Search(interleaving);
  if (search.findsOrder({ committed: interleaving.rows, open: new Map() }, events)) return { kind: 'allowed' };
  if (maySeePartOfCommit(interleaving, events) && endsConsistent(events)) return { kind: 'undecided' };
  return { kind: 'fault', reason: search.reason };
}
