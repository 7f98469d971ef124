/**
 * The differential fuzzer. It runs random statements on Shoal and MySQL 8.0 and compares rows, types, errors and
 * warnings. A statement whose results differ fails unless an excuse predicts each difference. It is then shrunk.
 */

import {
  alter,
  columnNamesOf,
  definitionIn,
  hasPredictedInstants,
  readInUtc,
  readTable,
  takeSnapshot,
} from './alteration-predictions.ts';
import { Alterations } from './alterations.ts';
import {
  type Answer,
  type Difference,
  differences,
  isInternalError,
  type Server,
  type Servers,
  withUtf8mb3Metadata,
} from './answers.ts';
import { Changes } from './changes.ts';
import { Choices } from './choices.ts';
import { type Conditions, drawCollation, drawConditions, drawName, setStatement, systemZoneOf } from './conditions.ts';
import type { Answers } from './evidence.ts';
import { withHint } from './excuses/temporal.ts';
import { countsChangedRows } from './explained.ts';
import { Expressions } from './expressions.ts';
import { largeQuery, largeTables } from './large-tables.ts';
import { type Piece, print, shrink } from './piece.ts';
import { Queries } from './queries.ts';
import { type ColumnOptions, randomTable, type Table } from './tables.ts';
import { DIFF_VOCABULARY } from './templates.ts';
import {
  allDifferences,
  attempt,
  Inquiry,
  judge,
  judgeAlteration,
  perform,
  type Statement,
  type Verdict,
} from './verdict.ts';

export interface Finding {
  readonly sql: string;
  readonly difference: Difference;
  /** The definitions of the tables that the statement names, and for ALTER TABLE also the rows. */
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
/** Some conversions use the current time, which must be the same on both servers and when a round is repeated. */
const STOP_CLOCK = 'SET timestamp = 1800000000';
const OTHER_DATABASE = 'fuzz_other';
/** Matches the name of a table, except as an alias or as the qualifier of a column. */
const TABLE_NAME = /(?<!\br\d )\br\d\b(?!\.)/g;

export class Differ {
  readonly #servers: Servers;
  readonly #oddness: number;
  readonly #report: (finding: Finding) => void;
  #round = 0;
  #conditions!: Conditions;
  /** The statements that set the round's conditions. */
  #preamble = '';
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
      STOP_CLOCK,
      `DROP DATABASE IF EXISTS ${database}`,
      `CREATE DATABASE ${database} COLLATE ${drawCollation(choices)}`,
      `CREATE DATABASE IF NOT EXISTS ${current}`,
      `USE ${current}`,
    ];
    this.#conditions = conditions;
    this.#preamble = statements.join('; ');
    this.#qualifier = current === database ? '' : `${database}.`;
    for (const sql of statements) {
      const refusal = Object.values(await this.#onBoth((server) => server.run(sql))).find(
        ({ error }) => error !== undefined,
      );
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
        change === undefined ? queries.next() : { sql: change.sql, isOrdered: true, changed: change.table.name },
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
      const answers = await this.#onBoth((server) => server.ask(sql));
      this.#count(this.#findingOf(sql, new Inquiry(sql, '', answers, true)), answers);
      if (answers.ours.error !== undefined || answers.theirs.error !== undefined) return false;
    }
    return true;
  }

  /** Stops once the tables differ, because a schema change cannot be rolled back. */
  async #alter({ name }: Table, alterations: Alterations, isOver: () => boolean): Promise<void> {
    const mysql = this.#servers.theirs;
    let before = await this.#onBoth((server) => readTable(server, name));
    for (let i = 0; i < ALTERATIONS_PER_TABLE && !isOver(); i++) {
      const sql = alterations.next(columnNamesOf(before.theirs));
      await takeSnapshot(mysql, name);
      const instantsBefore = await readInUtc(this.#servers.ours, name);
      const answers = await this.#onBoth((server) => alter(server, sql, name));
      const inquiry = await judgeAlteration(mysql, sql, before, answers);
      const table = [definitionIn(before.theirs).replace(/\s+/g, ' '), JSON.stringify(before.theirs.rows.slice(1))];
      this.#count(this.#findingOf(sql, inquiry, table), answers);
      before = answers;
      if (JSON.stringify(answers.ours.rows) !== JSON.stringify(answers.theirs.rows)) return;
      const moved = await this.#differingInstants(name);
      if (moved !== undefined) return this.#countInstants(sql, instantsBefore, moved);
    }
  }

  /** Equal local times may be different instants. Returns the rows in UTC if they differ. */
  async #differingInstants(table: string): Promise<Answers | undefined> {
    const instants = await this.#onBoth((server) => readInUtc(server, table));
    return JSON.stringify(instants.ours.rows) === JSON.stringify(instants.theirs.rows) ? undefined : instants;
  }

  /**
   * In the zone SYSTEM, MySQL reads a repeated time with the offset that the zone had when the server started. Returns
   * its rows in UTC after the change in the same zone by name.
   */
  async #inNamedZone(sql: string, table: string): Promise<Answer | undefined> {
    const { timeZone, effectiveZone } = this.#conditions;
    if (timeZone !== 'SYSTEM') return undefined;
    const mysql = this.#servers.theirs;
    const { error } = await perform(mysql, withHint(sql, `SET_VAR(time_zone = '${effectiveZone}')`), table);
    const rows = await readInUtc(mysql, table);
    await mysql.run('ROLLBACK');
    return error === undefined ? rows : undefined;
  }

  #countInstants(sql: string, before: Answer, instants: Answers, theirs = instants.theirs): void {
    const [difference] = differences(instants.ours, { ...instants.ours, rows: instants.theirs.rows }, true);
    const excuse = hasPredictedInstants(sql, before, { ...instants, theirs }) ? 'repeated-hour' : undefined;
    this.#count(difference && this.#finding(`${sql}, read in UTC`, { difference, excuse }), instants);
  }

  /** A change is only kept if the servers agree on it, so that it can be repeated and one difference does not lead to others. */
  async #compare(statement: Statement): Promise<void> {
    const { changed, isOrdered } = statement;
    const sql = print(statement.sql);
    const answers = await this.#onBoth((server) => perform(server, sql, changed));
    const found = allDifferences(answers, isOrdered);
    const agree = found.length === 0;
    // A row whose instant moves counts as changed.
    const mayHaveMoved = found.every(({ aspect }) => aspect === 'outcome');
    const moved = mayHaveMoved && changed !== undefined ? await this.#differingInstants(changed) : undefined;
    if (changed !== undefined) await this.#onBoth((server) => server.run(agree && !moved ? 'COMMIT' : 'ROLLBACK'));
    if (moved !== undefined && changed !== undefined) {
      const before = await readInUtc(this.#servers.ours, changed);
      if (found.every(({ ours, theirs }) => countsChangedRows(ours, theirs, before.rows, moved.ours.rows)))
        return this.#countInstants(sql, before, moved, await this.#inNamedZone(sql, changed));
    }
    if (agree) return this.#count(undefined, answers);
    const inquiry = await this.#judge(statement, answers);
    const failed = unexcusedIn(inquiry);
    this.#count(failed === undefined ? this.#findingOf(sql, inquiry) : await this.#shrink(statement, failed), answers);
  }

  #judge(statement: Statement, answers: Answers): Promise<Inquiry> {
    const tables = [this.#preamble, ...this.#definitionsFor(print(statement.sql))].join('\n');
    const setting = { servers: this.#servers, conditions: this.#conditions, definitions: this.#definitions, tables };
    return judge(setting, statement, answers);
  }

  /** An excuse that also accepts a falsified answer does not count. */
  #findingOf(sql: string, inquiry: Inquiry, definitions = this.#definitionsFor(sql)): Finding | undefined {
    const verdict = unexcusedIn(inquiry) ?? inquiry.verdicts[0];
    if (verdict === undefined) return undefined;
    const falsification = inquiry.isExcused ? inquiry.acceptedFalsification() : undefined;
    if (falsification === undefined) return this.#finding(sql, verdict, definitions);
    const ours = `${verdict.difference.ours} (${verdict.excuse} also accepts ${falsification})`;
    return this.#finding(sql, { difference: { ...verdict.difference, ours }, excuse: undefined }, definitions);
  }

  #finding(sql: string, verdict: Verdict, definitions = this.#definitionsFor(sql)): Finding {
    return { sql, ...verdict, definitions, conditions: this.#preamble, round: this.#round };
  }

  #definitionsFor(sql: string): readonly string[] {
    return [...this.#definitions].filter(([name]) => sql.includes(name)).map(([, definition]) => definition);
  }

  #watch(sql: string, answer: Answer): Answer {
    const ours = answer.error ?? answer.warnings.join(' / ');
    if (isInternalError(ours))
      this.#internalError ??= this.#finding(sql, {
        difference: { aspect: 'error', ours, theirs: 'not compared' },
        excuse: undefined,
      });
    return answer;
  }

  #count(found: Finding | undefined, { theirs }: Answers): void {
    const { progress } = this;
    progress.statements++;
    if (theirs.error !== undefined) progress.refused++;
    if (this.#internalError !== undefined) progress.internalErrors++;
    const finding = this.#internalError ?? found;
    this.#internalError = undefined;
    if (finding === undefined) return;
    if (finding.excuse === undefined) progress.failed++;
    else progress.excused.set(finding.excuse, (progress.excused.get(finding.excuse) ?? 0) + 1);
    this.#report(finding);
  }

  /** Replaces parts by simpler ones while the servers still differ in the same way, and no excuse predicts that. */
  async #shrink(statement: Statement, first: Verdict): Promise<Finding> {
    const { sql, difference: verdict } = await shrink(statement.sql, first, async (candidate: Piece) => {
      const answers = await this.#onBoth((server) => attempt(server, print(candidate), statement.changed));
      const isStill = (difference: Difference): boolean => isAlike(difference, first.difference);
      if (!allDifferences(answers, statement.isOrdered).some(isStill)) return undefined;
      const { verdicts } = await this.#judge({ ...statement, sql: candidate }, answers);
      return verdicts.find(({ difference, excuse }) => excuse === undefined && isStill(difference));
    });
    return this.#finding(print(sql), verdict);
  }

  async #onBoth(ask: (server: Server) => Promise<Answer>): Promise<Answers> {
    const [ours, theirs] = await Promise.all([ask(this.#servers.ours), ask(this.#servers.theirs)]);
    return { ours, theirs };
  }
}

function unexcusedIn({ verdicts }: Inquiry): Verdict | undefined {
  return verdicts.find(({ excuse }) => excuse === undefined);
}

/** An error has to stay that error, and its absence its absence. */
function isAlike(now: Difference, first: Difference): boolean {
  if (now.aspect !== first.aspect) return false;
  if (now.aspect !== 'error') return true;
  const code = (text: string): string => text.split(' ', 1)[0] ?? '';
  return code(now.ours) === code(first.ours) && code(now.theirs) === code(first.theirs);
}
