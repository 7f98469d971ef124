/**
 * Random statements on Shoal and on a real MySQL: rows, types, errors and warnings have to be the same. What differs is made as
 * small as it gets and told once for each kind.
 */

import { Alterations } from './alterations.ts';
import { type Answer, type Aspect, type Difference, difference, type Server } from './answers.ts';
import { Changes } from './changes.ts';
import { Choices } from './choices.ts';
import { explanation } from './explained.ts';
import { Expressions } from './expressions.ts';
import { type Piece, print, smaller } from './piece.ts';
import { Queries } from './queries.ts';
import { randomTable, type Table } from './tables.ts';

export interface Finding {
  readonly sql: string;
  readonly difference: Difference;
  /** Of the tables that it names. */
  readonly definitions: readonly string[];
  /** Where it was met: the same seed and round meet it again. */
  readonly round: number;
}

export interface Progress {
  statements: number;
  errors: number;
  explained: Map<string, number>;
  findings: Finding[];
}

export interface Servers {
  readonly ours: Server;
  /** MySQLs of several versions, the deciding one first: what any of them answers is right. */
  readonly theirs: readonly Server[];
}

/** Each with new tables. */
const STATEMENTS_PER_ROUND = 300;
/** At the end of a round. */
const ALTERATIONS_PER_TABLE = 8;
const MAX_SHRINKING_STEPS = 300;
const DATABASE = 'fuzz';

interface Statement {
  readonly sql: Piece;
  readonly isOrdered: boolean;
  /** Whose rows are compared behind it; a statement that changes nothing has none. */
  readonly changed?: Table;
}

export class Differ {
  readonly #servers: Servers;
  readonly #oddness: number;
  readonly #seen = new Set<string>();
  #tables: readonly Table[] = [];
  readonly progress: Progress = { statements: 0, errors: 0, explained: new Map(), findings: [] };

  constructor(servers: Servers, oddness: number) {
    this.#servers = servers;
    this.#oddness = oddness;
  }

  async round(seed: number, round: number, isOver: () => boolean): Promise<void> {
    const choices = new Choices(seed * 1_000_003 + round);
    await this.#everywhere(`DROP DATABASE IF EXISTS ${DATABASE}`);
    await this.#everywhere(`CREATE DATABASE ${DATABASE}`);
    await this.#everywhere(`USE ${DATABASE}`);
    const tables = choices.some(choices.between(1, 3), (i) => randomTable(`r${i + 1}`, choices, this.#oddness));
    this.#tables = tables;
    for (const { definition } of tables) {
      const answers = await this.#everywhere(definition);
      const found = differenceToAll(answers, true);
      if (found !== undefined) this.#report(definition, found, round);
      if (answers.some(({ error }) => error !== undefined)) return;
    }
    const expressions = new Expressions(choices, this.#oddness);
    const queries = new Queries(choices, expressions, tables);
    const changes = new Changes(choices, expressions, tables);
    for (let i = 0; i < STATEMENTS_PER_ROUND && !isOver(); i++) {
      const isChange = i < 30 || choices.once(5);
      const change = isChange ? changes.next() : undefined;
      const statement: Statement =
        change === undefined ? queries.next() : { sql: change.sql, isOrdered: true, changed: change.table };
      await this.#compare(statement, round);
    }
    for (const table of tables) await this.#alter(table, new Alterations(choices, this.#oddness, table), round);
  }

  /** Until the servers differ: what a change of the schema did cannot be rolled back. */
  async #alter({ name }: Table, alterations: Alterations, round: number): Promise<void> {
    const look = (): Promise<Answer[]> => this.#everywhere(`SHOW CREATE TABLE ${name}`);
    const read = (): Promise<Answer[]> => this.#everywhere(`SELECT * FROM ${name} ORDER BY id`);
    let [definitions, rows] = [await look(), await read()];
    for (let i = 0; i < ALTERATIONS_PER_TABLE; i++) {
      const sql = alterations.next(rows[1]?.columns.map((column) => column.replace(/:.*/, '')) ?? []);
      const before = definitions[1]?.rows[0]?.[1]?.replace(/\s+/g, ' ') ?? '';
      const answers = await this.#everywhere(sql);
      this.progress.statements++;
      if (answers[1]?.error !== undefined) this.progress.errors++;
      [definitions, rows] = [await look(), await read()];
      const found = [answers, definitions, rows].map((each) => differenceToAll(each, true)).find(Boolean);
      if (found !== undefined) this.#report(sql, found, round, [before]);
      if (!areAllAlike(definitions) || !areAllAlike(rows)) return;
    }
  }

  async #compare(statement: Statement, round: number): Promise<void> {
    this.progress.statements++;
    const found = await this.#differ(statement, statement.sql, 'COMMIT');
    if (found === undefined) return;
    const { sql, found: reason } = await this.#shrink(statement, found);
    this.#report(print(sql), reason, round);
  }

  #definitionsFor(text: string): readonly string[] {
    return this.#tables.filter(({ name }) => text.includes(name)).map(({ definition }) => definition);
  }

  #report(text: string, reason: Difference, round: number, definitions = this.#definitionsFor(text)): void {
    const why = explanation(text, reason, definitions.join('\n'));
    if (why !== undefined) {
      this.progress.explained.set(why, (this.progress.explained.get(why) ?? 0) + 1);
      return;
    }
    const kind = kindOf(text, reason);
    if (this.#seen.has(kind)) return;
    this.#seen.add(kind);
    this.progress.findings.push({ sql: text, difference: reason, definitions, round });
  }

  /** Replaces parts by simpler ones while the servers still differ in the same way. */
  async #shrink(statement: Statement, first: Difference): Promise<{ readonly sql: Piece; readonly found: Difference }> {
    let [sql, found, steps] = [statement.sql, first, 0];
    for (let isSmaller = true; isSmaller; ) {
      isSmaller = false;
      for (const candidate of smaller(sql)) {
        if (++steps > MAX_SHRINKING_STEPS) return { sql, found };
        const still = await this.#differ(statement, candidate, 'ROLLBACK');
        if (still?.aspect !== first.aspect || !isAlike(still, first)) continue;
        [sql, found, isSmaller] = [candidate, still, true];
        break;
      }
    }
    return { sql, found };
  }

  /** A change is kept where the servers agree on it, so that one difference does not lead to others. */
  async #differ(
    { isOrdered, changed }: Statement,
    sql: Piece,
    end: 'COMMIT' | 'ROLLBACK',
  ): Promise<Difference | undefined> {
    const text = print(sql);
    if (changed === undefined) {
      const { ours, theirs } = this.#servers;
      const answers = await askAll([ours, ...theirs.slice(0, 1)], text);
      if (answers[1]?.error !== undefined) this.progress.errors++;
      if (differenceToAll(answers, isOrdered) === undefined) return undefined;
      return differenceToAll([...answers, ...(await askAll(theirs.slice(1), text))], isOrdered);
    }
    await this.#everywhere('START TRANSACTION');
    const answers = await this.#everywhere(text);
    if (answers[1]?.error !== undefined) this.progress.errors++;
    const rows = await this.#everywhere(`SELECT * FROM ${changed.name} ORDER BY id`);
    await this.#everywhere(areAllAlike(rows) ? end : 'ROLLBACK');
    return differenceToAll(answers, isOrdered) ?? differenceToAll(rows, true);
  }

  #everywhere(sql: string): Promise<Answer[]> {
    return askAll([this.#servers.ours, ...this.#servers.theirs], sql);
  }
}

function askAll(servers: readonly Server[], sql: string): Promise<Answer[]> {
  return Promise.all(servers.map((server) => server.ask(sql)));
}

const NOTHING: Answer = { columns: [], rows: [], warnings: [] };

function differenceToAll([ours = NOTHING, ...theirs]: readonly Answer[], isOrdered: boolean): Difference | undefined {
  return difference(ours, theirs, isOrdered);
}

function areAllAlike([ours = NOTHING, ...theirs]: readonly Answer[]): boolean {
  return theirs.every((other) => difference(ours, [other], true) === undefined);
}

/** An error stays that error, and its absence its absence. */
function isAlike(now: Difference, first: Difference): boolean {
  if (now.aspect !== 'error') return true;
  const code = (text: string): string => text.split(' ', 1)[0] ?? '';
  return code(now.ours) === code(first.ours) && code(now.theirs) === code(first.theirs);
}

const SHORT: Readonly<Record<Aspect, (text: string) => string>> = {
  error: (text) => text.split(' ', 1)[0] ?? '',
  columns: (text) => text.replace(/^.*: /s, ''),
  rows: () => '',
  outcome: () => '',
  warnings: (text) => text.split(' ').slice(0, 2).join(' '),
};

/** Statements that differ in names and constants alone are of one kind. */
function kindOf(sql: string, { aspect, ours, theirs }: Difference): string {
  const shape = sql.replace(/'[^']*'|\b\d[\d.e+-]*\b/g, '?').replace(/\b[rt]\d+(\.\w+)?/g, 't');
  return [aspect, SHORT[aspect](ours), SHORT[aspect](theirs), shape].join('|');
}
