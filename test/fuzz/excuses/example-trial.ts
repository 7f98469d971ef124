/** Runs the example of an excuse, with Shoal's true answer and with each falsification of it. */

import { alter, readTable, takeSnapshot } from '../alteration-predictions.ts';
import type { Answer, Server, Servers } from '../answers.ts';
import { type Conditions, setStatement } from '../conditions.ts';
import type { Answers } from '../evidence.ts';
import { falsifications } from '../falsifications.ts';
import { type Piece, piece, print } from '../piece.ts';
import { attempt, type Inquiry, judge, judgeAlteration, type Verdict } from '../verdict.ts';
import type { Example } from './examples.ts';

export interface Trial {
  /** For Shoal's true answer. */
  readonly verdicts: readonly Verdict[];
  /** The names of the falsifications that were tried, and of those that were excused. */
  readonly tried: readonly string[];
  readonly accepted: readonly string[];
}

const USUAL_CONDITIONS: Conditions = {
  timeZone: 'Europe/Berlin',
  effectiveZone: 'Europe/Berlin',
  sqlMode: ['STRICT_TRANS_TABLES', 'NO_ZERO_IN_DATE', 'NO_ZERO_DATE', 'ERROR_FOR_DIVISION_BY_ZERO'],
  connectionCollation: 'utf8mb4_0900_ai_ci',
};

/** Braces mark the subexpressions of a statement. */
export function parseMarked(text: string): Piece {
  const open: (string | Piece)[][] = [[]];
  for (const token of text.split(/([{}])/).filter((part) => part !== '')) {
    if (token === '{') open.push([]);
    else {
      const part = token === '}' ? piece('number', ...(open.pop() ?? [])) : token;
      open.at(-1)?.push(part);
    }
  }
  return piece('other', ...(open[0] ?? []));
}

function setUpStatements({ table, collation = 'utf8mb4_0900_ai_ci' }: Example): readonly string[] {
  const database = ['DROP DATABASE IF EXISTS fuzz', `CREATE DATABASE fuzz COLLATE ${collation}`, 'USE fuzz'];
  if (table === undefined) return database;
  const [columns, ...rows] = table;
  const values = rows.map((row, i) => `(${i + 1}, ${row})`).join(', ');
  const create = `CREATE TABLE r1 (id INT PRIMARY KEY, ${columns})`;
  return [...database, "SET sql_mode = ''", create, ...(rows.length > 0 ? [`INSERT INTO r1 VALUES ${values}`] : [])];
}

/** The tables do not change during a trial, so each query has to run only once. */
function withCachedQueries(server: Server): Server {
  const answers = new Map<string, Answer>();
  const ask = async (sql: string): Promise<Answer> => {
    const answer = answers.get(sql) ?? (await server.ask(sql));
    if (sql.startsWith('SELECT ')) answers.set(sql, answer);
    return answer;
  };
  return { ...server, ask };
}

/** Returns a Shoal whose fault also shows when a subexpression is evaluated alone, as a real one would. */
function withFault(shoal: Server, name: string): Server {
  const ask = async (sql: string): Promise<Answer> => {
    const answer = await shoal.ask(sql);
    if (!/^SELECT .*[( ].* AS v\b/s.test(sql)) return answer;
    return falsifications(answer, answer, true).find((one) => one.name === name)?.answer ?? answer;
  };
  return { ...shoal, ask };
}

export async function tryExample({ ours, theirs }: Servers, example: Example): Promise<Trial> {
  const servers = { ours: withCachedQueries(ours), theirs };
  const conditions = { ...USUAL_CONDITIONS, ...example.conditions };
  const setUp = [...setUpStatements(example), setStatement(conditions)];
  for (const sql of setUp) {
    for (const server of [servers.ours, servers.theirs]) {
      const { error } = await server.run(sql);
      if (error !== undefined) throw new Error(`${sql}: ${error}`);
    }
  }
  const marked = parseMarked(example.sql);
  const sql = print(marked);
  let answers: Answers;
  let judgeAnswer: (ours: Answer, shoal: Server) => Promise<Inquiry>;
  if (sql.startsWith('ALTER ')) {
    const before = { ours: await readTable(servers.ours, 'r1'), theirs: await readTable(servers.theirs, 'r1') };
    await takeSnapshot(servers.theirs, 'r1');
    answers = { ours: await alter(servers.ours, sql, 'r1'), theirs: await alter(servers.theirs, sql, 'r1') };
    judgeAnswer = (own) => judgeAlteration(servers.theirs, sql, before, { ...answers, ours: own });
  } else {
    const changed = sql.startsWith('SELECT ') ? undefined : 'r1';
    const statement = { sql: marked, isOrdered: true, ...(changed !== undefined && { changed }) };
    const definitions = new Map([['r1', setUp.find((one) => one.startsWith('CREATE TABLE')) ?? '']]);
    const setting = { conditions, definitions, tables: setUp.join('\n') };
    answers = { ours: await attempt(servers.ours, sql, changed), theirs: await attempt(servers.theirs, sql, changed) };
    judgeAnswer = (own, shoal) =>
      judge({ ...setting, servers: { ...servers, ours: shoal } }, statement, { ...answers, ours: own });
  }

  const inquiry = await judgeAnswer(answers.ours, servers.ours);
  const accepted = inquiry.isExcused ? [inquiry.acceptedFalsification() ?? []].flat() : [];
  const falsified = [
    ...falsifications(answers.ours, answers.theirs, true),
    ...(example.rejected ?? []).map((value) => ({ name: `${value}`, answer: { ...answers.ours, rows: [[value]] } })),
  ];
  for (const { name, answer } of falsified)
    if ((await judgeAnswer(answer, withFault(servers.ours, name))).isExcused) accepted.push(name);
  return { verdicts: inquiry.verdicts, tried: falsified.map(({ name }) => name), accepted };
}

/** Returns what is wrong with the outcome of an example, if anything. */
export function complaintAbout({ kind }: Example, { verdicts, tried, accepted }: Trial): string | undefined {
  const isExcused =
    verdicts.every(({ excuse }) => excuse !== undefined) && verdicts.some(({ excuse }) => excuse === kind);
  const found = verdicts.map(
    ({ difference: { ours, theirs }, excuse }) => `${ours} instead of ${theirs} is ${excuse ?? 'unexplained'}`,
  );
  if (!isExcused) return found.join('; ') || 'the servers agree';
  if (tried.length === 0) return 'nothing was falsified';
  return accepted.length === 0 ? undefined : `it accepts ${accepted.join(', ')}`;
}
