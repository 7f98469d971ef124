/**
 * The differential fuzzer. It runs random statements on Shoal and MySQL 8.0 and compares rows, types, errors and
 * warnings. A statement that fails is shrunk.
 */

import { Alterations } from '../alterations.ts';
import {
  type Answer,
  type Answers,
  type Difference,
  decoded,
  type Server,
  type Servers,
  withUtf8mb3Metadata,
} from '../answers.ts';
import { Changes } from '../changes.ts';
import { Choices } from '../choices.ts';
import { drawConditions, drawName, setStatement, systemZoneOf } from '../conditions.ts';
import { type Piece, piece, print, shrink } from '../piece.ts';
import { countStatement, type Finding, type Progress } from '../progress.ts';
import { Queries } from '../queries.ts';
import { type ColumnOptions, scopeColumns, type Table } from '../tables.ts';
import { judge, type Verdict } from '../verdict.ts';
import { columnNamesOf, drawDatabaseCollation, drawTable, hasZeroDate, isComparableAlteration } from './comparable.ts';
import { largeQuery, largeTables } from './large-tables.ts';
import { TypedExpressions } from './typed-expressions.ts';

interface Statement {
  readonly sql: Piece;
  readonly isOrdered: boolean;
  /** The table whose rows are compared afterwards. A query has none. */
  readonly changed?: string;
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
const DEPTH = 3;
const OTHER_DATABASE = 'fuzz_other';
/** Matches the name of a table, except as an alias or as the qualifier of a column. */
const TABLE_NAME = /(?<!\br\d )\br\d\b(?!\.)/g;

export class Differ {
  readonly #servers: Servers;
  readonly #oddness: number;
  readonly #report: (finding: Finding) => void;
  #round = 0;
  /** The statements that set the round's conditions. */
  #preamble = '';
  /** What precedes the name of a table. It is empty if the tables are in the current database. */
  #qualifier = '';
  /** By table name. */
  #definitions: ReadonlyMap<string, string> = new Map();
  readonly progress: Progress = { statements: 0, failed: 0, excused: new Map(), refused: 0 };

  constructor({ ours, theirs }: Servers, oddness: number, report: (finding: Finding) => void) {
    const qualified = (sql: string): string => sql.replace(TABLE_NAME, `${this.#qualifier}$&`);
    const qualifying = (server: Server): Server => ({
      ...server,
      ask: async (sql) => withUtf8mb3Metadata(await server.ask(qualified(sql))),
      run: (sql) => server.run(qualified(sql)),
    });
    this.#servers = { ours: qualifying(ours), theirs: qualifying(theirs) };
    this.#oddness = oddness;
    this.#report = report;
  }

  async round(seed: number, round: number, isOver: () => boolean): Promise<void> {
    this.#round = round;
    const choices = new Choices(seed * 1_000_003 + round);
    const conditions = drawConditions(choices, systemZoneOf(seed));
    const database = drawName(choices, 'fuzz');
    const current = choices.once(3) ? OTHER_DATABASE : database;
    const collation = drawDatabaseCollation(choices);
    const statements = [
      setStatement(conditions),
      STOP_CLOCK,
      `DROP DATABASE IF EXISTS ${database}`,
      `CREATE DATABASE ${database} COLLATE ${collation}`,
      `CREATE DATABASE IF NOT EXISTS ${current}`,
      `USE ${current}`,
    ];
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
    await (isLarge ? this.#largeRound(choices, isOver) : this.#smallRound(choices, { ...options, collation }, isOver));
  }

  async #smallRound(
    choices: Choices,
    options: ColumnOptions & { readonly collation: string },
    isOver: () => boolean,
  ): Promise<void> {
    const tables = choices.some(choices.between(1, 3), (i) => drawTable(`r${i + 1}`, choices, options));
    this.#definitions = new Map(tables.map(({ name, definition }) => [name, definition]));
    if (!(await this.#setUp([...this.#definitions.values()]))) return;
    const expressions = new TypedExpressions(choices, options.collation);
    const queries = new Queries(choices, expressions, tables);
    const changes = new Changes(choices, { of: (...args) => expressions.outermost(...args) }, tables, (scope) =>
      expressions.of('condition', scope, 2),
    );
    // MySQL refuses some unions of a literal with a column in another character set.
    const nextQuery = (): Statement => {
      const query = queries.next();
      return options.collation.startsWith('utf8mb4') || !print(query.sql).includes(' UNION ') ? query : nextQuery();
    };
    const filled = new Set<Table>();
    const overAllRows = (): Statement => {
      const table = filled.size > 0 && !choices.once(3) ? choices.of([...filled]) : undefined;
      const value = expressions.selected({ columns: table === undefined ? [] : scopeColumns(table, 't1') }, DEPTH);
      return {
        sql: piece(
          'other',
          'SELECT ',
          value,
          ' AS v',
          table === undefined ? '' : ` FROM ${table.name} t1 ORDER BY t1.id`,
        ),
        isOrdered: true,
      };
    };
    for (let i = 0; i < STATEMENTS_PER_ROUND && !isOver(); i++) {
      if (i >= 30 && !choices.once(5)) {
        await this.#compare(choices.once(3) ? overAllRows() : nextQuery());
        continue;
      }
      const { sql, table } = changes.next();
      const kept = await this.#compare({ sql, isOrdered: true, changed: table.name });
      if (kept?.rows.length === 0) filled.delete(table);
      else if (kept !== undefined) filled.add(table);
    }
    // Under ANSI_QUOTES, MySQL shows the expressions of a table with either kind of quotes.
    await this.#onBoth((server) => server.run("SET sql_mode = REPLACE(@@sql_mode, 'ANSI_QUOTES', '')"));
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
      this.#count(sql, await judge({ ...answers, sql, isOrdered: true }), answers);
      if (answers.ours.error !== undefined || answers.theirs.error !== undefined) return false;
    }
    return true;
  }

  /** Stops once the tables differ, because a schema change cannot be rolled back. */
  async #alter({ name }: Table, alterations: Alterations, isOver: () => boolean): Promise<void> {
    const withTable = async (server: Server, answer?: Answer): Promise<Answer> => {
      const { rows: shown } = await server.run(`SHOW CREATE TABLE ${name}`);
      const stored = await readRows(server, name);
      return { ...(answer ?? stored), columns: stored.columns, rows: [[shown[0]?.[1] ?? null], ...stored.rows] };
    };
    let before = await withTable(this.#servers.theirs);
    for (let i = 0; i < ALTERATIONS_PER_TABLE && !isOver() && !hasZeroDate(before.rows); i++) {
      const names = columnNamesOf(before);
      let sql = alterations.next(names);
      while (!isComparableAlteration(sql, before)) sql = alterations.next(names);
      const answers = await this.#onBoth(async (server) => withTable(server, await server.ask(sql)));
      const verdict = await judge({ ...answers, sql, isOrdered: true });
      const [[definition] = [], ...rows] = before.rows;
      this.#count(sql, verdict, answers, [decoded(definition ?? '').replace(/\s+/g, ' '), JSON.stringify(rows)]);
      if (hasFailed(verdict)) return;
      before = answers.theirs;
    }
  }

  /**
   * A change is only kept if the servers agree on it, so that it can be repeated and one difference does not lead to
   * others. Returns MySQL's answer if it was kept.
   */
  async #compare(statement: Statement): Promise<Answer | undefined> {
    const { answers, verdict } = await this.#run(statement);
    const isKept = !hasFailed(verdict) && !hasZeroDate(answers.theirs.rows);
    await this.#finish(statement, isKept ? 'COMMIT' : 'ROLLBACK');
    const { sql, difference } =
      verdict !== undefined && hasFailed(verdict)
        ? await this.#shrink(statement, verdict)
        : { sql: statement.sql, difference: verdict };
    this.#count(print(sql), difference, answers);
    return isKept ? answers.theirs : undefined;
  }

  /** A change is left uncommitted, and its answers have the rows of its table. */
  async #run({
    sql: tree,
    changed,
    isOrdered,
  }: Statement): Promise<{ answers: Answers; verdict: Verdict | undefined }> {
    const sql = print(tree);
    const answers = await this.#onBoth(async (server) => {
      if (changed === undefined) return await server.ask(sql);
      await server.run('START TRANSACTION');
      const answer = await server.ask(sql);
      const { rows, types } = await readRows(server, changed);
      return { ...answer, rows, types };
    });
    return { answers, verdict: await judge({ ...answers, sql, isOrdered }) };
  }

  async #finish({ changed }: Statement, end: 'COMMIT' | 'ROLLBACK'): Promise<void> {
    if (changed !== undefined) await this.#onBoth((server) => server.run(end));
  }

  /** Replaces parts by simpler ones while the servers still differ in the same way. */
  #shrink(statement: Statement, first: Verdict): Promise<{ readonly sql: Piece; readonly difference: Verdict }> {
    return shrink(statement.sql, first, async (sql) => {
      const { verdict } = await this.#run({ ...statement, sql });
      await this.#finish(statement, 'ROLLBACK');
      return verdict !== undefined && hasFailed(verdict) && isAlike(verdict.difference, first.difference)
        ? verdict
        : undefined;
    });
  }

  #count(sql: string, verdict: Verdict | undefined, { theirs }: Answers, tables?: readonly string[]): void {
    countStatement(this.progress, theirs, verdict);
    if (verdict === undefined) return;
    const definitions = tables ?? [...this.#definitions].filter(([name]) => sql.includes(name)).map(([, text]) => text);
    this.#report({ sql, ...verdict, definitions, conditions: this.#preamble, round: this.#round });
  }

  async #onBoth(ask: (server: Server) => Promise<Answer>): Promise<Answers> {
    const [ours, theirs] = await Promise.all([ask(this.#servers.ours), ask(this.#servers.theirs)]);
    return { ours, theirs };
  }
}

/** Equal local times may be different instants, so the rows are read in UTC. */
function readRows(server: Server, table: string): Promise<Answer> {
  return server.run(`SELECT /*+ SET_VAR(time_zone = '+00:00') */ * FROM ${table} ORDER BY id`);
}

function hasFailed(verdict: Verdict | undefined): boolean {
  return verdict !== undefined && verdict.excuse === undefined;
}

/** An error has to stay that error, and its absence its absence. */
function isAlike(now: Difference, first: Difference): boolean {
  if (now.aspect !== first.aspect) return false;
  if (now.aspect !== 'error') return true;
  const code = (text: string): string => text.split(' ', 1)[0] ?? '';
  return code(now.ours) === code(first.ours) && code(now.theirs) === code(first.theirs);
}
