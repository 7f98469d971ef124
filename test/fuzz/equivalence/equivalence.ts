/**
 * The equivalence test, a metamorphic test that needs no other database. It runs each random statement in the reference
 * and in one variant, and compares their rows, errors and tables. No difference is tolerated. Warnings are not
 * compared, because they depend on the rows that a plan reads.
 */

import { type Answer, rowText } from '../answers.ts';
import { Choices } from '../choices.ts';
import { drawCollation, drawConditions, drawName, setStatement, systemZoneOf } from '../conditions.ts';
import { type Piece, piece, print, shrink } from '../piece.ts';
import type { Table } from '../tables.ts';
import { drawDefinition, drawTable, insertRows, isTimestamp, type Layout, type LogicalTable } from './schema.ts';
import type { Variant, Variants } from './variants.ts';
import { VectorWorkload } from './vectors.ts';
import { type Statement, Workload } from './workload.ts';

const STATEMENTS_PER_ROUND = 150;
const STATEMENTS_PER_VARIANT = 3;
const ROUNDS_PER_VECTOR_TABLE = 4;
const VECTOR_STEPS = 10;
/** Times are converted to datetimes with the current date, which must not change between two variants. */
const NOW_SECONDS = 1_750_000_000;
/** Internal errors, and complaints about names and grouping, which the generators get right. */
const UNEXPECTED_ERROR = /^(1105|1055|1146|1815|3065|3602) /;

export class Equivalence {
  readonly #reference: Variant;
  readonly #twins: Variants['twins'];
  readonly #report: (finding: string) => void;
  #round = 0;
  /** The settings of this round and the definitions of the twin database. */
  #setUp: readonly string[] = [];
  readonly #disabledRules = new Map<Variant, string>();
  /** `refused` counts the statements that failed in the reference, and `empty` the queries that returned no rows. */
  readonly progress = { statements: 0, failed: 0, refused: 0, empty: 0 };

  constructor({ reference, twins }: Variants, report: (finding: string) => void) {
    this.#reference = reference;
    this.#twins = twins;
    this.#report = report;
  }

  async round(seed: number, round: number, isOver: () => boolean): Promise<void> {
    this.#round = round;
    const choices = new Choices(seed * 1_000_003 + round);
    const conditions = drawConditions(choices, systemZoneOf(seed));
    const zone = conditions.effectiveZone;
    const collation = drawCollation(choices);
    const tables = choices.some(2, (i) => drawTable(drawName(choices, `r${i + 1}`), collation, choices, zone));
    await this.#createDatabases(tables, setStatement(conditions), choices, zone);
    await this.#switchRules(this.#reference, choices);
    const workload = new Workload(choices, tables, zone);
    let variant: Variant | undefined;
    for (let i = 0; i < STATEMENTS_PER_ROUND && !isOver(); i++) {
      const statement = workload.next();
      if (variant === undefined || (!statement.isRepeated && choices.once(STATEMENTS_PER_VARIANT))) {
        variant = choices.of(this.#twins);
        await this.#switchRules(variant, choices);
      }
      await this.#compare(variant, statement);
      // Once the tables differ, so would all further results.
      if (statement.table !== undefined && !(await this.#compareTable(variant, statement.table, statement.sql))) break;
    }
    for (const table of tables) await this.#compareBatches(table, workload, choices);
    await this.#compareBatchedInsert(choices.of(tables), choices);
    for (const { name } of tables) await this.#require(this.#twins[0], `ADMIN CHECK TABLE ${name}`);
    if (round % ROUNDS_PER_VECTOR_TABLE === 1) await this.#compareVectors(choices);
  }

  async #compareVectors(choices: Choices): Promise<void> {
    const workload = new VectorWorkload(choices);
    const setUp = workload.setUp(true);
    this.#setUp = setUp.slice(0, 1);
    await this.#require(this.#reference, ...workload.setUp(false));
    await this.#require(this.#twins[0], ...setUp);
    // A vector index needs both engines.
    const [, ...searchers] = this.#twins;
    for (const twin of searchers)
      await this.#require(twin, 'SET tidb_isolation_read_engines = DEFAULT, shoal_vector_search_effort = 10000');
    for (let step = 0; step < VECTOR_STEPS; step++) {
      const variant = choices.of(this.#twins);
      if (choices.once(2)) await this.#require(variant, 'BEGIN');
      for (const statement of workload.next()) await this.#compare(variant, statement);
      await this.#require(variant, 'COMMIT');
    }
    for (const twin of searchers) await this.#require(twin, "SET tidb_isolation_read_engines = 'tikv'");
  }

  /** Runs a change whole in the reference, and with BATCH on each suitable column in a variant. */
  async #compareBatches(table: Table, workload: Workload, choices: Choices): Promise<void> {
    const suitable = table.columns.filter(
      ({ type }, i) => i !== 1 && !/TEXT|BLOB|JSON|VECTOR|^(ENUM|SET|BIT)/.test(type),
    );
    for (const { name } of suitable) {
      const variant = choices.of(this.#twins);
      await this.#require(variant, `ALTER TABLE ${table.name} ADD KEY (${name})${choices.of(['', ' GLOBAL'])}`);
      const change = workload.divisibleChange(table);
      const batched = piece('other', `BATCH ON ${name} LIMIT ${choices.between(1, 6)} `, change);
      const [expected, found] = await Promise.all([this.#runReference(variant, change), variant.run(batched)]);
      this.progress.statements++;
      if (errorNumber(expected) !== errorNumber(found))
        return this.#fail(
          variant,
          print(batched),
          `expected ${expected.error ?? 'no error'}, found ${found.error ?? 'no error'}`,
        );
      if (!(await this.#compareTable(variant, table, batched))) return;
    }
  }

  /** Copies rows in batches of a string column. Each batch generates ids, which the next one must not see. */
  async #compareBatchedInsert({ name, columns }: Table, choices: Choices): Promise<void> {
    const [, ...rowVariants] = this.#twins;
    const variant = choices.of(rowVariants);
    const setUp = [
      'CREATE TABLE copied (serial INT AUTO_INCREMENT PRIMARY KEY, id INT, head INT)',
      'INSERT INTO copied (id) VALUES (NULL)',
    ];
    const insert = `INSERT INTO copied (id, head) SELECT id, LAST_INSERT_ID() FROM ${name}`;
    const key = columns[2]?.name;
    await this.#require(this.#reference, ...setUp, insert);
    await this.#require(
      variant,
      `ALTER TABLE ${name} ADD KEY (${key} DESC)`,
      ...setUp,
      `BATCH ON ${key} LIMIT ${choices.between(1, 6)} ${insert}`,
    );
    await this.#compare(variant, { sql: piece('other', 'SELECT id, head, LAST_INSERT_ID() FROM copied') });
    await this.#require(variant, 'DROP TABLE copied');
  }

  async #createDatabases(
    tables: readonly LogicalTable[],
    conditions: string,
    choices: Choices,
    zone: string,
  ): Promise<void> {
    const settings = `${conditions}, timestamp = ${NOW_SECONDS}`;
    const twinSettings = `${settings}, shoal_coprocessor = ${choices.of(['ON', 'OFF'])}`;
    await this.#require(this.#reference, settings);
    for (const twin of this.#twins) await this.#require(twin, twinSettings, 'SET shoal_verify_plans = ON');
    const inserts = tables.map((table) => insertRows(table, choices.of([5, 20, 20, 30, 50]), choices));
    // The rows are written in another zone than the one in which they are read, indexed and changed.
    const load = ["SET time_zone = '+00:00'", ...inserts, conditions];
    const create = async (variant: Variant, layout: () => Layout): Promise<void> => {
      const { database } = variant;
      const definitions = tables.map((table) => drawDefinition(table, layout(), choices, zone));
      const before = [`CREATE DATABASE ${database}`, `USE ${database}`, ...definitions.map(({ create }) => create)];
      const after = definitions.flatMap(({ later }) => later);
      if (after.length > 0 && choices.once(2)) after.push(`ANALYZE TABLE ${tables.map(({ name }) => name).join(', ')}`);
      this.#setUp = [twinSettings, ...before, ...after];
      await this.#require(variant, `DROP DATABASE IF EXISTS ${database}`, ...before, ...load, ...after);
    };
    await create(this.#reference, () => ({ hasIndexes: false, hasPartitions: false }));
    await create(this.#twins[0], () => ({ hasIndexes: !choices.once(5), hasPartitions: choices.once(2) }));
    for (const twin of this.#twins) await this.#require(twin, `USE ${twin.database}`);
  }

  async #switchRules(variant: Variant, choices: Choices): Promise<void> {
    const rules = choices.of(variant.disabledRules);
    if (rules === (this.#disabledRules.get(variant) ?? '')) return;
    this.#disabledRules.set(variant, rules);
    await this.#require(variant, `SET shoal_disabled_optimizer_rules = '${rules}'`);
  }

  async #require(variant: Variant, ...statements: readonly string[]): Promise<void> {
    for (const sql of statements) {
      const { error } = await variant.server.run(sql);
      if (error !== undefined) this.#fail(variant, sql, error);
    }
  }

  #runReference({ runReference = this.#reference.run }: Variant, statement: Piece): Promise<Answer> {
    return runReference(statement);
  }

  async #compare(variant: Variant, statement: Statement): Promise<void> {
    const { sql, table, mustBeEmpty, isRepeated } = statement;
    const [expected, found] = await Promise.all([this.#runReference(variant, sql), variant.run(sql, isRepeated)]);
    this.progress.statements++;
    if (expected.error !== undefined) this.progress.refused++;
    else if (expected.rows.length === 0 && table === undefined) this.progress.empty++;
    if (UNEXPECTED_ERROR.test(found.error ?? '')) return this.#fail(variant, print(sql), found.error ?? '');
    const [violation] = mustBeEmpty ? found.rows : [];
    if (violation !== undefined) return this.#fail(variant, print(sql), `expected no row, found ${rowText(violation)}`);
    const difference = differenceOf(expected, found, statement);
    if (difference === undefined) return;
    if (table !== undefined || mustBeEmpty) return this.#fail(variant, print(sql), difference);
    const shrunk = await shrink(sql, difference, async (candidate) => {
      const [reference, own] = await Promise.all([this.#runReference(variant, candidate), variant.run(candidate)]);
      const isAlike = errorNumber(reference) === errorNumber(expected) && errorNumber(own) === errorNumber(found);
      return isAlike ? differenceOf(reference, own, statement) : undefined;
    });
    this.#fail(variant, print(shrunk.sql), shrunk.difference);
  }

  /** Returns whether the table has the same rows in both databases. */
  async #compareTable(variant: Variant, { name, columns }: Table, change: Piece): Promise<boolean> {
    const values = columns.map((column) => (isTimestamp(column) ? `UNIX_TIMESTAMP(${column.name})` : column.name));
    const query = `SELECT ${values.join(', ')} FROM ${name}`;
    const [expected, found] = await Promise.all([this.#reference.server.run(query), variant.server.run(query)]);
    const difference = found.error ?? differenceOf(expected, found, {});
    if (difference !== undefined) this.#fail(variant, `${print(change)}; ${query}`, difference);
    return difference === undefined;
  }

  #fail(variant: Variant, sql: string, problem: string): void {
    this.progress.failed++;
    const rules = this.#disabledRules.get(variant) ?? '';
    const title = `${variant.name}, round ${this.#round}${rules === '' ? '' : `, without ${rules}`}`;
    this.#report([title, sql, problem, ...this.#setUp].join('\n  '));
  }
}

/**
 * A message may name the database, or whichever of several bad rows came first. As in MySQL, a string that a column's
 * character set cannot hold has one error number as a literal and another as a parameter.
 */
function errorNumber({ error }: Answer): string | undefined {
  return error?.split(' ', 1)[0]?.replace(/^(1270|1271|3988)$/, '1267');
}

function differenceOf(
  expected: Answer,
  found: Answer,
  { isOrdered }: Pick<Statement, 'isOrdered'>,
): string | undefined {
  if (errorNumber(expected) !== errorNumber(found))
    return `expected ${expected.error ?? 'no error'}, found ${found.error ?? 'no error'}`;
  const [wanted, outcome] = [expected, found].map((answer) => answer.outcome?.replace(/Warnings: \d+/, ''));
  if (wanted !== outcome) return `expected ${wanted}, found ${outcome}`;
  if (expected.types.join() !== found.types.join())
    return `expected ${expected.types.join()}, found ${found.types.join()}`;
  const lines = ({ rows }: Answer): readonly string[] => {
    const texts = rows.map((row) => JSON.stringify(row));
    return isOrdered === true ? texts : texts.sort();
  };
  const [left, right] = [lines(expected), lines(found)];
  const at = (left.length > right.length ? left : right).findIndex((_, i) => left[i] !== right[i]);
  if (at < 0) return undefined;
  const describe = (all: readonly string[]): string =>
    `${all[at] === undefined ? 'no further row' : rowText(JSON.parse(all[at]))} among ${all.length} rows`;
  return `expected ${describe(left)}, found ${describe(right)}`;
}
