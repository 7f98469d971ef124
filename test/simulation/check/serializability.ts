/**
 * Checks that a history of SQL statements is serializable, by searching its dependency graph for a cycle. A statement
 * observes every row that its condition could match, including absent ones, so the graph has the edges of phantoms.
 */

import { check } from '../support/outcome.ts';
import { findCycle } from './graph.ts';

export interface Row {
  readonly slot: number;
  /** The statement that wrote this version. */
  readonly writer: number;
}

/** A version of a row. `row` is undefined if the statement deleted it, or if it was never inserted. */
export interface Version {
  readonly writer: number;
  readonly row: Row | undefined;
}

export interface Statement {
  readonly id: number;
  readonly text: string;
  /** Instants are ordered as in real time. */
  readonly startedAt: number;
  readonly endedAt: number;
  /** The number of rows that the client was told it wrote, or undefined if it got no response. */
  readonly writes: number | undefined;
  /** Tells whether the statement's result is possible if it found `row`. `wrote` is true if it replaced that row. */
  allows(key: number, row: Row | undefined, wrote: boolean): boolean;
}

export interface Transaction {
  readonly id: number;
  readonly statements: Statement[];
  /** When the client asked to commit, and when it learned that it had. */
  commitStartedAt?: number;
  committedAt?: number;
  /** The client was told that the commit failed. */
  isRejected?: boolean;
}

/** The writer of the initial versions. */
export const SETUP = 0;

/**
 * A history is conflict serializable if its dependency graph has no cycle. It is view serializable if running its
 * transactions one at a time gives the same results and versions. The two differ when a row enters a range that a
 * transaction has read and leaves it again before that transaction commits, which only a gap lock prevents.
 */
export type Serializability = 'conflict' | 'view';

/** `versions` lists the versions of each key in commit order. Returns the number of committed transactions. */
export function checkSerializable(
  transactions: readonly Transaction[],
  versions: ReadonlyMap<number, readonly Version[]>,
  required: Serializability,
): number {
  const history = new History(transactions, versions);
  const committed = transactions.filter((transaction) => history.hasCommitted(transaction));
  for (const transaction of committed) history.addReads(transaction);
  const cycle = findCycle(history.edges);
  check(cycle === undefined || (required === 'view' && hasSerialOrder(committed, versions)), () => {
    const members = (cycle ?? []).flatMap((id) => transactions.filter((transaction) => transaction.id === id));
    return `these transactions form a dependency cycle: ${members.map(describe).join(' -> ')}`;
  });
  return committed.length;
}

/** Searches for a serial execution that respects real time and reproduces every result and every row's versions. */
function hasSerialOrder(committed: readonly Transaction[], versions: ReadonlyMap<number, readonly Version[]>): boolean {
  // The remaining transactions determine the current rows, so each such set is searched only once.
  const visited = new Set<string>();
  const search = (remaining: readonly Transaction[], histories: RowHistories): boolean => {
    if (remaining.length === 0) return true;
    const ids = remaining.map(({ id }) => id).join();
    if (visited.has(ids)) return false;
    visited.add(ids);
    const firstCommitAt = Math.min(...remaining.map(({ committedAt }) => committedAt ?? Number.POSITIVE_INFINITY));
    return remaining.some((next) => {
      if (next.statements.some(({ startedAt }) => startedAt > firstCommitAt)) return false;
      const after = replay(next, histories);
      const others = remaining.filter((other) => other !== next);
      return after !== undefined && search(others, after);
    });
  };
  const afterSetup = (list: readonly Version[]): Version[] =>
    list.slice(list.findLastIndex(({ writer }) => writer === SETUP));
  return search(committed, new Map([...versions].map(([key, list]) => [key, afterSetup(list)])));
}

/** For each key, its current version followed by the versions that are still to be written. */
type RowHistories = ReadonlyMap<number, readonly Version[]>;

/** Runs a transaction alone. Returns undefined if a statement would have another result or write out of order. */
function replay({ statements }: Transaction, before: RowHistories): RowHistories | undefined {
  const histories = new Map(before);
  for (const statement of statements)
    for (const [key, list] of histories) {
      const written = list.findIndex(({ writer }) => writer === statement.id);
      if (written > 1 || !statement.allows(key, list[0]?.row, written === 1)) return undefined;
      if (written === 1) histories.set(key, list.slice(1));
    }
  return histories;
}

function describe({ id, statements }: Transaction): string {
  return `T${id} (${statements.map(({ id, text }) => `${id}: ${text}`).join('; ')})`;
}

class History {
  readonly edges = new Map<number, Set<number>>();
  readonly #versions: ReadonlyMap<number, readonly Version[]>;
  readonly #owners = new Map<number, Transaction>();
  /** The number of versions that each statement wrote. */
  readonly #written = new Map<number, number>();

  constructor(transactions: readonly Transaction[], versions: ReadonlyMap<number, readonly Version[]>) {
    this.#versions = versions;
    for (const transaction of transactions)
      for (const { id } of transaction.statements) this.#owners.set(id, transaction);
    for (const [key, list] of versions)
      for (const [i, { writer }] of list.entries()) {
        check(writer === SETUP || this.#owners.has(writer), () => `the failed statement ${writer} changed row ${key}`);
        this.#written.set(writer, (this.#written.get(writer) ?? 0) + 1);
        this.#addEdge(this.#ownerOf(list[i - 1]), this.#owners.get(writer));
      }
  }

  /** Also checks that the transaction took effect as a whole or not at all, as its client was told. */
  hasCommitted(transaction: Transaction): boolean {
    const { statements, committedAt, commitStartedAt, isRejected } = transaction;
    if (committedAt === undefined && !statements.some(({ id }) => this.#written.has(id))) return false;
    check(
      commitStartedAt !== undefined && isRejected !== true,
      () => `${describe(transaction)} was rolled back, but wrote`,
    );
    for (const { id, writes } of statements) {
      const found = this.#written.get(id) ?? 0;
      check(
        found === (writes ?? found),
        () => `statement ${id} of ${describe(transaction)} left ${found} rows, not ${writes}`,
      );
    }
    return true;
  }

  addReads(transaction: Transaction): void {
    for (const statement of transaction.statements)
      for (const [key, list] of this.#versions) {
        const found = this.#visible(transaction, statement, list);
        const wrote = list.some(({ writer }) => writer === statement.id);
        const possible = found.filter((i) => statement.allows(key, list[i]?.row, wrote));
        const [first, last] = [possible[0], possible.at(-1)];
        check(
          first !== undefined && last !== undefined,
          () => `no current version of row ${key} explains statement ${statement.id} of ${describe(transaction)}`,
        );
        // The statement depends only on the writers that changed what it could have returned.
        const allows = (version: Version): boolean => statement.allows(key, version.row, wrote);
        const before = list.findLastIndex((version, i) => i < first && !allows(version));
        const after = list.find((version, i) => i > last && !allows(version));
        if (before >= 0) this.#addEdge(this.#ownerOf(list[before + 1]), transaction);
        this.#addEdge(transaction, this.#ownerOf(after));
      }
  }

  /** Returns the positions of the versions that the statement can have found. */
  #visible(transaction: Transaction, statement: Statement, list: readonly Version[]): number[] {
    const written = list.findIndex(({ writer }) => writer === statement.id);
    if (written > 0) return [written - 1];
    const own = list.findLastIndex(
      (version) => this.#ownerOf(version) === transaction && version.writer < statement.id,
    );
    if (own >= 0) return [own];
    const found: number[] = [];
    for (const [i, version] of list.entries()) {
      const owner = this.#ownerOf(version);
      if (owner === transaction || (owner?.commitStartedAt ?? 0) > statement.endedAt) break;
      if (owner === undefined || (owner.committedAt ?? Number.POSITIVE_INFINITY) < statement.startedAt)
        found.length = 0;
      found.push(i);
    }
    return found;
  }

  #ownerOf(version: Version | undefined): Transaction | undefined {
    return version && this.#owners.get(version.writer);
  }

  #addEdge(from: Transaction | undefined, to: Transaction | undefined): void {
    if (from === undefined || to === undefined || from === to) return;
    this.edges.set(from.id, (this.edges.get(from.id) ?? new Set<number>()).add(to.id));
  }
}
