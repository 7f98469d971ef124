/**
 * Runs a case in every context, with every kind of current database, and with temporary tables that have the names of its objects.
 * Wherever the statement can run at all, it must be refused without its privileges and leave everything as it was, and pass with them.
 */

import { type CaseFixture, outcome } from './case-fixture.ts';
import type { Context } from './contexts.ts';
import type { StatementCase } from './statement-cases.ts';

/** `u` may do everything in `own`, whose objects have the names of those in `d`. */
const OWN: readonly string[] = [
  'DROP DATABASE IF EXISTS own',
  'CREATE DATABASE own',
  ...['t', 's', 'v'].map((name) => `CREATE TABLE own.${name} (a INT PRIMARY KEY, b INT)`),
  'CREATE TABLE own.outcome (result TEXT)',
  `CREATE PROCEDURE own.await_outcome() BEGIN
    DECLARE deadline DATETIME DEFAULT SYSDATE() + INTERVAL 20 SECOND;
    WHILE NOT EXISTS (SELECT * FROM own.outcome) AND SYSDATE() < deadline DO DO SLEEP(0.005); END WHILE;
    SELECT * FROM own.outcome;
  END`,
  // It runs as root, so `u` gets temporary tables without any privilege on `d`.
  `CREATE PROCEDURE own.hide() BEGIN
    ${['t', 's', 'v'].map((name) => `CREATE TEMPORARY TABLE d.${name} (a INT PRIMARY KEY, b INT);`).join(' ')}
  END`,
];

/** What a statement without privileges must not change. The programs and tables of the contexts are left out. */
const STATE = `SELECT CONCAT_WS(';',
  (SELECT GROUP_CONCAT(a, b) FROM d.t), (SELECT GROUP_CONCAT(a, b) FROM d.s),
  (SELECT GROUP_CONCAT(TABLE_NAME, COLUMN_NAME ORDER BY 1) FROM information_schema.COLUMNS WHERE TABLE_SCHEMA = 'd' AND TABLE_NAME <> 'context'),
  (SELECT COUNT(*) FROM information_schema.STATISTICS WHERE TABLE_SCHEMA = 'd'),
  (SELECT GROUP_CONCAT(user, LENGTH(authentication_string) ORDER BY 1) FROM mysql.user),
  (SELECT GROUP_CONCAT(table_name, table_priv ORDER BY 1) FROM mysql.tables_priv WHERE user = 'other')) AS state`;

/** The statement may not be prepared, or may not stand in this kind of program. */
const NOT_IN_CONTEXT = /^(1295|1303|1314|1336|1357|1415|1422|1445|1576|1695) /;
const DENIED = /^(1044|1045|1142|1143|1227|1370|1401) /;

/** The current database of the statement, and whether its names have the database in front. */
const PLACES = [
  { name: 'no current database', database: undefined, isQualified: true },
  { name: 'in another database', database: 'own', isQualified: true },
  { name: 'in its database', database: 'd', isQualified: false },
  { name: 'unresolvable names', database: undefined, isQualified: false },
] as const;

interface Cell {
  readonly context: Context;
  readonly place: (typeof PLACES)[number];
  readonly mode: 'without privileges' | 'with privileges' | 'with temporary tables';
}

function unqualified(sql: string): string {
  return sql.replaceAll(/\bd\./g, '');
}

function cellsOf(each: StatementCase, contexts: readonly Context[]): readonly Cell[] {
  const modes: Cell['mode'][] = each.refusal === undefined ? [] : ['without privileges'];
  if (each.refusal !== undefined && /\bd\.[tsv]\b/.test(each.sql)) modes.push('with temporary tables');
  // This mode comes last, because the schema has to be recreated after each of its combinations.
  modes.push('with privileges');
  const all = modes.flatMap((mode) => contexts.flatMap((context) => PLACES.map((place) => ({ context, place, mode }))));
  return all.filter((cell) => applies(each, cell));
}

function applies(each: StatementCase, { context, place, mode }: Cell): boolean {
  const isProgram = context.create !== undefined;
  if (each.kind === 'comment') return !isProgram;
  if (place.isQualified) return !isProgram || place.database === undefined;
  if (unqualified(each.sql) === each.sql) return false;
  // A stored program always has a current database, which is its own.
  if (place.database === undefined) return !isProgram && mode === 'without privileges';
  // An event in `d` needs EVENT there, which is what the case is to do without.
  return !(context.name === 'event' && each.needs.includes('EVENT ON d.*'));
}

export interface MatrixResult {
  readonly problems: readonly string[];
  /** The name of the context, once for each cell in which the statement could run. */
  readonly ran: readonly string[];
}

export class Matrix {
  readonly #fixture: CaseFixture;
  readonly #contexts: readonly Context[];

  private constructor(fixture: CaseFixture, contexts: readonly Context[]) {
    this.#fixture = fixture;
    this.#contexts = contexts;
  }

  static async open(fixture: CaseFixture, contexts: readonly Context[]): Promise<Matrix> {
    await fixture.run(OWN);
    return new Matrix(fixture, contexts);
  }

  async close(): Promise<void> {
    await this.#fixture.run(['DROP DATABASE own']);
  }

  async run(each: StatementCase): Promise<MatrixResult> {
    const [problems, ran]: [string[], string[]] = [[], []];
    if (each.onlyHere === true && this.#fixture.server.isMysql) return { problems, ran };
    let before: string | undefined;
    const isSkipped = ({ name }: Context): boolean =>
      this.#fixture.server.isMysql && each.notOnMysqlIn?.test(name) === true;
    for (const cell of cellsOf(
      each,
      this.#contexts.filter((context) => !isSkipped(context)),
    )) {
      const isAllowed = cell.mode === 'with privileges';
      await this.#fixture.prepare(each, [...(isAllowed ? each.needs : []), 'ALL ON own.*']);
      if (!isAllowed) before ??= await this.#state();
      const result = await this.#attempt(each, cell);
      const where = `${cell.context.name}, ${cell.place.name}, ${cell.mode}`;
      const isChanged = !isAllowed && (await this.#state()) !== before;
      if (isChanged) problems.push(`${where}: changed permanent objects`);
      if (isAllowed || isChanged) this.#fixture.ended(each, result);
      if (NOT_IN_CONTEXT.test(result)) continue;
      ran.push(cell.context.name);
      if (!this.#isExpected(each, cell, result)) problems.push(`${where}: ${result}`);
    }
    return { problems, ran };
  }

  #isExpected(each: StatementCase, { place, mode }: Cell, result: string): boolean {
    const errno = Number.parseInt(result, 10);
    if (mode === 'with privileges') return (result === 'ok' ? undefined : errno) === this.#fixture.ownError(each);
    if (place.database === undefined && !place.isQualified) return errno === 1046 || DENIED.test(result);
    if (mode === 'with temporary tables') return DENIED.test(result) !== (each.usesTemporary === true);
    return errno === Number.parseInt(each.refusal ?? '', 10);
  }

  async #state(): Promise<string> {
    let state = '';
    const result = await outcome(async () => {
      state = JSON.stringify((await this.#fixture.root.query(STATE))[0]);
    });
    return result + state;
  }

  async #attempt(each: StatementCase, { context, place, mode }: Cell): Promise<string> {
    const fixture = this.#fixture;
    const attempt = {
      sql: place.isQualified ? each.sql : unqualified(each.sql),
      first: [...(mode === 'with temporary tables' ? ['CALL own.hide()'] : []), ...(each.first ?? [])],
      home: place.database ?? 'own',
    };
    const connection = await fixture.connect(context.caller);
    try {
      const created = await outcome(() => fixture.run(context.create?.(attempt) ?? []));
      if (created !== 'ok') return created;
      if (context.grant !== undefined) {
        if (attempt.home !== 'own') await fixture.run([`GRANT ${context.grant(attempt)} TO u@localhost`]);
      } else if (place.database !== undefined) {
        // USE takes some privilege in the database, which is revoked again once the session is there.
        await fixture.run(['GRANT CREATE ON d.entrance TO u@localhost']);
        await connection.query(`USE ${place.database}`);
        await fixture.run(['REVOKE CREATE ON d.entrance FROM u@localhost']);
      }
      return await context.run(connection, attempt);
    } finally {
      connection.destroy();
      if (context.drop !== undefined) await fixture.run([context.drop(attempt)]);
    }
  }
}
