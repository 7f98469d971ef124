/**
 * The differential fuzzer. It runs random statements on Shoal and MySQL 8.0 and compares rows, types, errors and
 * warnings. A statement whose results differ is shrunk, and fails unless `explained.ts` recognizes each difference as a
 * known one.
 */

import { Alterations } from './alterations.ts';
import {
  type Answer,
  type Difference,
  decoded,
  differences,
  isInternalError,
  type Server,
  type Servers,
} from './answers.ts';
import { Changes } from './changes.ts';
import { Choices } from './choices.ts';
import { drawCollation, drawConditions, drawName, setStatement, systemZoneOf } from './conditions.ts';
import { type Evidence, evaluateSubexpressions } from './evidence.ts';
import { explanation } from './explained.ts';
import { Expressions } from './expressions.ts';
import { largeQuery, largeTables } from './large-tables.ts';
import { type Piece, print, shrink } from './piece.ts';
import { Queries } from './queries.ts';
import { type ColumnOptions, randomTable, type Table } from './tables.ts';
import { DIFF_VOCABULARY } from './templates.ts';

export interface Finding {
  readonly sql: string;
  readonly difference: Difference;
  /** The definitions of the tables that the statement names. */
  readonly definitions: readonly string[];
  /** The statements that set the round's conditions. */
  readonly conditions: string;
  /** The same seed and round find it again. */
  readonly round: number;
  /** The kind of known difference that it is, if any. */
  readonly excuse: string | undefined;
}

/** Counts of statements. Each statement passes, fails, or is excused as one kind of difference. */
export interface Progress {
  statements: number;
  failed: number;
  readonly excused: Map<string, number>;
  /** MySQL returned an error. */
  refused: number;
  /** These are among the failed ones. */
  internalErrors: number;
}

/** Each round has new tables. */
const STATEMENTS_PER_ROUND = 300;
/** At the end of a round. */
const ALTERATIONS_PER_TABLE = 8;
/** One round in so many uses a table that ANALYZE TABLE has to sample. */
const LARGE_ROUND_INTERVAL = 16;
const ANALYSES_PER_LARGE_ROUND = 4;
const QUERIES_PER_ANALYSIS = 10;
const OTHER_DATABASE = 'fuzz_other';
/** Matches the name of a table, except as an alias or as the qualifier of a column. */
const TABLE_NAME = /(?<!\br\d )\br\d\b(?!\.)/g;

interface Statement {
  readonly sql: Piece;
  readonly isOrdered: boolean;
  /** The table whose rows are compared afterwards. A query has none. */
  readonly changed?: Table;
}

type Answers = readonly [ours: Answer, theirs: Answer];

export class Differ {
  readonly #servers: Servers;
  readonly #oddness: number;
  readonly #report: (finding: Finding) => void;
  #round = 0;
  #conditions = '';
  /** What precedes the name of a table. It is empty if the tables are in the current database. */
  #qualifier = '';
  /** By table name. */
  #definitions: ReadonlyMap<string, string> = new Map();
  /** The first internal error since the last statement was counted, even if only a shrunk statement or a subexpression raised it. */
  #internalError: Finding | undefined;
  readonly progress: Progress = { statements: 0, failed: 0, excused: new Map(), refused: 0, internalErrors: 0 };

  constructor({ ours, theirs }: Servers, oddness: number, report: (finding: Finding) => void) {
    const watched: Server = {
      ...ours,
      ask: async (sql) => this.#watch(sql, withUtf8mb3Metadata(await ours.ask(sql))),
      run: async (sql) => this.#watch(sql, withUtf8mb3Metadata(await ours.run(sql))),
    };
    const qualified = (sql: string): string => sql.replace(TABLE_NAME, `${this.#qualifier}$&`);
    const qualifying = (server: Server): Server => ({
      ...server,
      ask: (sql) => server.ask(qualified(sql)),
      run: (sql) => server.run(qualified(sql)),
    });
    this.#servers = { ours: qualifying(watched), theirs: qualifying(theirs) };
    this.#oddness = oddness;
    this.#report = report;
  }

  async round(seed: number, round: number, isOver: () => boolean): Promise<void> {
    this.#round = round;
    const choices = new Choices(seed * 1_000_003 + round);
    const conditions = drawConditions(choices, systemZoneOf(seed));
    const database = drawName(choices, 'fuzz');
    const current = choices.once(3) ? OTHER_DATABASE : database;
    const statements = [
      setStatement(conditions),
      `DROP DATABASE IF EXISTS ${database}`,
      `CREATE DATABASE ${database} COLLATE ${drawCollation(choices)}`,
      `CREATE DATABASE IF NOT EXISTS ${current}`,
      `USE ${current}`,
    ];
    this.#conditions = statements.join('; ');
    this.#qualifier = current === database ? '' : `${database}.`;
    for (const sql of statements) {
      const refusal = (await this.#run(sql)).find(({ error }) => error !== undefined);
      if (refusal !== undefined) throw new Error(`${sql}: ${refusal.error}`);
    }
    const options = { oddness: this.#oddness, zone: conditions.effectiveZone };
    const isLarge = round % LARGE_ROUND_INTERVAL === LARGE_ROUND_INTERVAL / 2;
    await (isLarge ? this.#largeRound(choices, isOver) : this.#smallRound(choices, options, isOver));
  }

  async #smallRound(choices: Choices, options: ColumnOptions, isOver: () => boolean): Promise<void> {
    const tables = choices.some(choices.between(1, 3), (i) => randomTable(`r${i + 1}`, choices, options));
    this.#definitions = new Map(tables.map(({ name, definition }) => [name, definition]));
    if (!(await this.#setUp([...this.#definitions.values()]))) return;
    const expressions = new Expressions(choices, this.#oddness, DIFF_VOCABULARY);
    const queries = new Queries(choices, expressions, tables);
    const changes = new Changes(choices, expressions, tables);
    for (let i = 0; i < STATEMENTS_PER_ROUND && !isOver(); i++) {
      const change = i < 30 || choices.once(5) ? changes.next() : undefined;
      await this.#compare(
        change === undefined ? queries.next() : { sql: change.sql, isOrdered: true, changed: change.table },
      );
    }
    for (const table of tables) await this.#alter(table, new Alterations(choices, options, table), isOver);
  }

  async #largeRound(choices: Choices, isOver: () => boolean): Promise<void> {
    const { definitions, inserts } = largeTables(choices);
    this.#definitions = definitions;
    if (!(await this.#setUp([...definitions.values(), ...inserts]))) return;
    for (let analysis = 0; analysis < ANALYSES_PER_LARGE_ROUND && !isOver(); analysis++) {
      await this.#setUp(['ANALYZE TABLE r1, r2']);
      for (let i = 0; i < QUERIES_PER_ANALYSIS && !isOver(); i++)
        await this.#compare({ sql: largeQuery(choices), isOrdered: true });
    }
  }

  /** Returns false if a server refuses one of the statements. */
  async #setUp(statements: readonly string[]): Promise<boolean> {
    for (const sql of statements) {
      const answers = await this.#ask(sql);
      this.#count(
        differences(...answers, true).map((difference) => this.#finding(sql, difference)),
        answers,
      );
      if (answers.some(({ error }) => error !== undefined)) return false;
    }
    return true;
  }

  /** Stops once the tables differ, because a schema change cannot be rolled back. */
  async #alter({ name }: Table, alterations: Alterations, isOver: () => boolean): Promise<void> {
    const look = (): Promise<Answers> => this.#run(`SHOW CREATE TABLE ${name}`);
    const read = (): Promise<Answers> => this.#run(`SELECT * FROM ${name} ORDER BY id`);
    let [definitions, rows] = [await look(), await read()];
    for (let i = 0; i < ALTERATIONS_PER_TABLE && !isOver(); i++) {
      const sql = alterations.next(rows[1].columns.map((column) => column.replace(/:.*/, '')));
      const before = decoded(definitions[1].rows[0]?.[1] ?? '').replace(/\s+/g, ' ');
      const answers = await this.#ask(sql);
      [definitions, rows] = [await look(), await read()];
      const effects = [...differences(...definitions, true), ...differences(...rows, true)];
      const found = withEffects(answers, true, effects);
      this.#count(
        found.map((difference) => this.#finding(sql, difference, [before])),
        answers,
      );
      if (effects.length > 0) return;
    }
  }

  async #compare(statement: Statement): Promise<void> {
    const { answers, found } = await this.#differ(statement, statement.sql, 'COMMIT');
    const findings: Finding[] = [];
    for (const difference of found) {
      const finding = await this.#investigate(statement, difference);
      findings.push(finding);
      // The other differences of a statement with other rows follow from them.
      if (finding.excuse === undefined || difference.aspect === 'rows') break;
    }
    this.#count(findings, answers);
  }

  /** Tries the cheap ways to an excuse first. */
  async #investigate(statement: Statement, difference: Difference): Promise<Finding> {
    const plain = this.#finding(print(statement.sql), difference);
    if (plain.excuse !== undefined) return plain;
    if (difference.aspect === 'warnings' || difference.aspect === 'error') {
      const whole = await this.#findingWithEvidence(statement.sql, difference, { isShrunk: false });
      if (whole.excuse !== undefined) return whole;
    }
    const shrunk = await this.#shrink(statement, difference);
    return this.#findingWithEvidence(shrunk.sql, shrunk.difference, { isShrunk: true });
  }

  #finding(sql: string, difference: Difference, definitions = this.#definitionsFor(sql)): Finding {
    return {
      sql,
      difference,
      definitions,
      conditions: this.#conditions,
      round: this.#round,
      excuse: explanation(sql, difference, definitions.join('\n')),
    };
  }

  async #findingWithEvidence(
    statement: Piece,
    difference: Difference,
    { isShrunk }: Pick<Evidence, 'isShrunk'>,
  ): Promise<Finding> {
    const subexpressions = await evaluateSubexpressions(this.#servers, statement, this.#definitions);
    const sql = print(statement);
    const definitions = this.#definitionsFor(sql);
    return {
      sql,
      difference,
      definitions,
      conditions: this.#conditions,
      round: this.#round,
      excuse: explanation(sql, difference, [this.#conditions, ...definitions].join('\n'), { subexpressions, isShrunk }),
    };
  }

  #definitionsFor(sql: string): readonly string[] {
    return [...this.#definitions].filter(([name]) => sql.includes(name)).map(([, definition]) => definition);
  }

  #watch(sql: string, answer: Answer): Answer {
    const ours = answer.error ?? answer.warnings.join(' / ');
    if (isInternalError(ours))
      this.#internalError ??= this.#finding(sql, { aspect: 'error', ours, theirs: 'not compared' });
    return answer;
  }

  #count(findings: readonly Finding[], [, theirs]: Answers): void {
    const { progress } = this;
    progress.statements++;
    if (theirs.error !== undefined) progress.refused++;
    if (this.#internalError !== undefined) progress.internalErrors++;
    const finding = this.#internalError ?? findings.find(({ excuse }) => excuse === undefined) ?? findings[0];
    this.#internalError = undefined;
    if (finding === undefined) return;
    if (finding.excuse === undefined) progress.failed++;
    else progress.excused.set(finding.excuse, (progress.excused.get(finding.excuse) ?? 0) + 1);
    this.#report(finding);
  }

  /** Replaces parts by simpler ones while the servers still differ in the same way. */
  #shrink(statement: Statement, first: Difference): Promise<{ readonly sql: Piece; readonly difference: Difference }> {
    return shrink(statement.sql, first, async (candidate) => {
      const { found } = await this.#differ(statement, candidate, 'ROLLBACK');
      const still = found.find((other) => isAlike(other, first));
      // Shrinking must not turn an unknown difference into one that is excused at first sight.
      return still === undefined || this.#finding(print(candidate), still).excuse !== undefined ? undefined : still;
    });
  }

  /** A change is only kept if the servers agree on it, so that it can be repeated and one difference does not lead to others. */
  async #differ(
    { isOrdered, changed }: Statement,
    sql: Piece,
    end: 'COMMIT' | 'ROLLBACK',
  ): Promise<{ readonly answers: Answers; readonly found: readonly Difference[] }> {
    if (changed === undefined) {
      const answers = await this.#ask(print(sql));
      return { answers, found: differences(...answers, isOrdered) };
    }
    await this.#run('START TRANSACTION');
    const answers = await this.#ask(print(sql));
    const rows = await this.#run(`SELECT * FROM ${changed.name} ORDER BY id`);
    const found = withEffects(answers, isOrdered, differences(...rows, true));
    await this.#run(found.length === 0 ? end : 'ROLLBACK');
    return { answers, found };
  }

  #ask(sql: string): Promise<Answers> {
    return Promise.all([this.#servers.ours.ask(sql), this.#servers.theirs.ask(sql)]);
  }

  #run(sql: string): Promise<Answers> {
    return Promise.all([this.#servers.ours.run(sql), this.#servers.theirs.run(sql)]);
  }
}

/** Returns the differences of a change. What it did to the table comes first, unless only one server refused it. */
function withEffects(answers: Answers, isOrdered: boolean, effects: readonly Difference[]): readonly Difference[] {
  const own = differences(...answers, isOrdered);
  return answers.filter(({ error }) => error !== undefined).length === 1 ? own : [...effects, ...own];
}

/** An error has to stay that error, and its absence its absence. */
function isAlike(now: Difference, first: Difference): boolean {
  if (now.aspect !== first.aspect) return false;
  if (now.aspect !== 'error') return true;
  const code = (text: string): string => text.split(' ', 1)[0] ?? '';
  return code(now.ours) === code(first.ours) && code(now.theirs) === code(first.theirs);
}

/** MySQL keeps column names and messages in utf8mb3, where an emoji is a question mark. */
function withUtf8mb3Metadata(answer: Answer): Answer {
  const narrow = (text: string): string => text.replace(/[\u{10000}-\u{10ffff}]/gu, '?');
  const { columns, warnings, error } = answer;
  return {
    ...answer,
    columns: columns.map(narrow),
    warnings: [...new Set(warnings.map(narrow))].sort(),
    ...(error !== undefined && { error: narrow(error) }),
  };
}
