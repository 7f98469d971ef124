/**
 * The differential test of plans. It runs each statement on Shoal and on MySQL 8.0, and compares the results and the
 * number of rows that the servers examine.
 */

import { type RandomRun, repeatLine } from '../../support/random-run.ts';
import { type Answer, differences, type Server, type Servers } from '../answers.ts';
import { Choices } from '../choices.ts';
import { SET_UP } from './schema.ts';
import { type Statement, Statements } from './statements.ts';

/** A statement that examines more than this many times MySQL's rows is a finding. */
const MAX_RATIO = 20;
/** MySQL counts as having examined at least this many rows, because Shoal reads in batches of up to 128 at first. */
const MIN_PEER_ROWS = 10;
/** A run fails if one in so many statements is a finding. */
const FAILING_INTERVAL = 200;
/** A statement for which MySQL reads more than a whole table is skipped, because it is costly and can hardly be a finding. */
const MAX_PEER_ROWS = 60_000;
/** Changing rows costs far more than reading them. */
const MAX_CHANGED_ROWS = 2000;
const MAX_PEER_MS = 1000;
export const TIMED_OUT = /^3024 /;
export const DATABASE = 'fuzz_plans';

export interface PlanRun {
  readonly run: RandomRun;
  /** Both servers have the tables from an earlier run. */
  readonly isLoaded: boolean;
}

interface Measured {
  readonly answer: Answer;
  /** The checksum of the table after a change. */
  readonly effect: Answer | undefined;
  readonly examined: number;
}

/** Prints every wrong result and finding, and returns whether the run passed. */
export async function comparePlans(servers: Servers, { run, isLoaded }: PlanRun): Promise<boolean> {
  const { seed } = run;
  await Promise.all([prepare(servers.ours, isLoaded), prepare(servers.theirs, isLoaded)]);
  await succeed(servers.ours, "SET GLOBAL slow_query_log = ON, GLOBAL log_output = 'TABLE', long_query_time = 1000");
  const generator = new Statements(new Choices(seed));
  const findings = new Map<string, number>();
  let [statements, wrong, skipped, fewer] = [0, 0, 0, 0];
  while (run.hasMore(statements)) {
    const i = statements++;
    const statement = generator.next();
    const theirs = await onMySql(servers.theirs, statement);
    if (isTooCostly(theirs)) {
      skipped++;
      continue;
    }
    const ours = await onShoal(servers.ours, statement);
    const difference = wrongResult(statement, ours, theirs);
    if (difference !== undefined) {
      wrong++;
      console.log(`wrong result, statement ${i}\n  ${statement.sql}\n  ${difference}`);
    } else if (isFarMore(ours.examined, theirs.examined)) {
      findings.set(statement.kind, (findings.get(statement.kind) ?? 0) + 1);
      console.log(`${ours.examined} rows against ${theirs.examined}, statement ${i}\n  ${statement.sql}`);
    } else if (isFarMore(theirs.examined, ours.examined)) fewer++;
  }
  const found = [...findings.values()].reduce((sum, count) => sum + count, 0);
  const compared = statements - skipped;
  for (const [kind, count] of [...findings].sort(([, a], [, b]) => b - a)) console.log(`${kind}: ${count}`);
  console.log(`Seed ${seed}: ${compared} statements compared, ${skipped} skipped as too costly on MySQL`);
  console.log(`${found} examined over ${MAX_RATIO} times MySQL's rows, and ${fewer} under 1/${MAX_RATIO} of them`);
  const hasPassed = wrong === 0 && found * FAILING_INTERVAL < compared;
  if (!hasPassed) console.log(repeatLine('fuzz', { seed, statements }));
  console.log(`${compared - wrong} passed, ${wrong} failed`);
  return hasPassed;
}

function isTooCostly({ answer, examined }: Measured): boolean {
  return examined > MAX_PEER_ROWS || affectedRows(answer) > MAX_CHANGED_ROWS || TIMED_OUT.test(answer.error ?? '');
}

function affectedRows({ outcome = '0' }: Answer): number {
  return Number.parseInt(outcome, 10);
}

function isFarMore(rows: number, otherRows: number): boolean {
  return rows > MAX_RATIO * Math.max(MIN_PEER_ROWS, otherRows);
}

/** Describes how the results differ. An error counts even if both servers raise it, because every statement is valid. */
function wrongResult({ isOrdered }: Statement, ours: Measured, theirs: Measured): string | undefined {
  if (theirs.answer.error !== undefined) return `MySQL: ${theirs.answer.error}`;
  // MySQL omits the summary of an UPDATE if its optimizer finds that no row can match.
  const counted = ({ answer }: Measured): Answer => ({ ...answer, outcome: `${affectedRows(answer)} rows affected` });
  const [difference] = [
    ...differences(counted(ours), counted(theirs), isOrdered),
    ...(ours.effect && theirs.effect ? differences(ours.effect, theirs.effect, true) : []),
  ];
  return difference && `Shoal: ${difference.ours}\n  MySQL: ${difference.theirs}`;
}

export async function prepare(server: Server, isLoaded: boolean): Promise<void> {
  const use = `USE ${DATABASE}`;
  const load = [`DROP DATABASE IF EXISTS ${DATABASE}`, `CREATE DATABASE ${DATABASE}`, use, ...SET_UP];
  for (const sql of isLoaded ? [use] : load) await succeed(server, sql);
}

export async function succeed(server: Server, sql: string): Promise<Answer> {
  const answer = await server.run(sql);
  if (answer.error !== undefined) throw new Error(`${server.name} refused ${sql}: ${answer.error}`);
  return answer;
}

/** Reads the count from the slow query log. */
async function onShoal(server: Server, statement: Statement): Promise<Measured> {
  await succeed(server, 'TRUNCATE TABLE mysql.slow_log');
  await succeed(server, 'BEGIN');
  await succeed(server, 'SET long_query_time = 0');
  const answer = await server.run(statement.sql);
  await succeed(server, 'SET long_query_time = 1000');
  const effect = await rollBack(server, statement);
  const { rows } = await succeed(server, "SELECT rows_examined FROM mysql.slow_log WHERE sql_text NOT LIKE 'SET %'");
  if (rows.length !== 1) throw new Error(`the slow query log has ${rows.length} entries for ${statement.sql}`);
  return { answer, effect, examined: Number(rows[0]?.[0]) };
}

/** Counts the calls that read a row from a storage engine. */
async function onMySql(server: Server, statement: Statement): Promise<Measured> {
  const reads = async (): Promise<number> => {
    const { rows } = await succeed(server, "SHOW SESSION STATUS LIKE 'Handler\\_read%'");
    return rows.reduce((sum, [, count]) => sum + Number(count), 0);
  };
  await succeed(server, 'BEGIN');
  const before = await reads();
  await succeed(server, `SET max_execution_time = ${MAX_PEER_MS}`);
  const answer = await server.run(statement.sql);
  await succeed(server, 'SET max_execution_time = 0');
  const examined = (await reads()) - before;
  return { answer, examined, effect: await rollBack(server, statement) };
}

/** Ends the transaction, and returns the checksum that the changed table had in it. */
async function rollBack(server: Server, { changed }: Statement): Promise<Answer | undefined> {
  const checksum = changed && `SELECT COUNT(*), SUM(${changed.key[0]} * ${changed.amount}) FROM ${changed.name}`;
  const effect = checksum === undefined ? undefined : await succeed(server, checksum);
  await succeed(server, 'ROLLBACK');
  return effect;
}
