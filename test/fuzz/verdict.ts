/** Judges the answers to a statement: it collects evidence until every difference is excused, or nothing is left to try. */

import { definitionIn, predictAlteration } from './alteration-predictions.ts';
import { type Answer, type Difference, differences, type Server, type Servers } from './answers.ts';
import type { Conditions } from './conditions.ts';
import { type Answers, analyze, type Evidence, type Prediction } from './evidence.ts';
import { withHint } from './excuses/temporal.ts';
import { explanation } from './explained.ts';
import { falsifications } from './falsifications.ts';
import { type Piece, print } from './piece.ts';
import { type ExplicitStatement, FormSearch } from './predictions.ts';

export interface Statement {
  readonly sql: Piece;
  readonly isOrdered: boolean;
  /** The table whose rows are compared afterwards. A query has none. */
  readonly changed?: string;
}

export interface Setting {
  readonly servers: Servers;
  readonly conditions: Conditions;
  /** By table name. */
  readonly definitions: ReadonlyMap<string, string>;
  /** The definitions of the database and of the tables that the statement names. */
  readonly tables: string;
}

export interface Verdict {
  readonly difference: Difference;
  /** The kind of known difference that it is, if any. */
  readonly excuse: string | undefined;
}

/** The most explicit forms of one statement that are run. */
const MAX_PREDICTIONS = 80;

/** Runs a statement. A change is left uncommitted, and its answer has the rows of its table. */
export async function perform(server: Server, sql: string, changed: string | undefined): Promise<Answer> {
  if (changed === undefined) return await server.ask(sql);
  await server.run('START TRANSACTION');
  const answer = await server.ask(sql);
  const { rows, types } = await server.run(`SELECT * FROM ${changed} ORDER BY id`);
  return { ...answer, rows, types };
}

/** Like `perform`, and rolls the change back. */
export async function attempt(server: Server, sql: string, changed: string | undefined): Promise<Answer> {
  const answer = await perform(server, sql, changed);
  if (changed !== undefined) await server.run('ROLLBACK');
  return answer;
}

/** Unlike `differences`, this reports every column whose name or type differs. */
export function allDifferences({ ours, theirs }: Answers, isOrdered: boolean): readonly Difference[] {
  return differences(ours, theirs, isOrdered).flatMap((difference) => {
    if (difference.aspect !== 'columns' || ours.columns.length !== theirs.columns.length) return difference;
    const pairs = ours.columns.map((column, i) => ({ ...difference, ours: column, theirs: theirs.columns[i] ?? '' }));
    return pairs.filter((pair) => pair.ours !== pair.theirs);
  });
}

/** The answers to one statement, and the evidence about them. */
export class Inquiry {
  readonly #sql: string;
  readonly #tables: string;
  readonly #answers: Answers;
  #evidence: Evidence;
  verdicts: readonly Verdict[];

  constructor(sql: string, tables: string, answers: Answers, isOrdered: boolean) {
    this.#sql = sql;
    this.#tables = tables;
    this.#answers = answers;
    this.#evidence = { subexpressions: [], isOrdered };
    this.verdicts = this.#judge(answers.ours, this.#evidence);
  }

  get isExcused(): boolean {
    return this.verdicts.every(({ excuse }) => excuse !== undefined);
  }

  add(evidence: Partial<Evidence>): void {
    this.#evidence = { ...this.#evidence, ...evidence };
    this.verdicts = this.#judge(this.#answers.ours, this.#evidence);
  }

  /** Keeps the prediction if it comes true in some aspect. */
  consider(prediction: Prediction): void {
    const verdicts = this.#judge(this.#answers.ours, { ...this.#evidence, predictions: [prediction] });
    if (verdicts.some(({ excuse }) => excuse === prediction.kind))
      this.add({ predictions: [...(this.#evidence.predictions ?? []), prediction] });
  }

  /** Returns the name of a falsification of Shoal's answer that the same evidence would excuse too. */
  acceptedFalsification(): string | undefined {
    const { ours, theirs } = this.#answers;
    return falsifications(ours, theirs, this.#evidence.isOrdered ?? true).find(({ answer }) =>
      this.#judge(answer, this.#evidence).every(({ excuse }) => excuse !== undefined),
    )?.name;
  }

  #judge(ours: Answer, evidence: Evidence): readonly Verdict[] {
    const answers = { ours, theirs: this.#answers.theirs };
    return allDifferences(answers, evidence.isOrdered ?? true).map((difference) => ({
      difference,
      excuse: explanation(this.#sql, difference, this.#tables, { ...evidence, answers }),
    }));
  }
}

/** Returns the write in a form in which errors about values are warnings. */
function lenientForm(sql: string, { sqlMode }: Conditions): string {
  // IGNORE changes how an upsert counts its duplicates.
  if (!/^REPLACE |^INSERT INTO .* ON DUPLICATE /s.test(sql))
    return sql.replace(/^\w+( IGNORE)?/, (verb) => `${verb.split(' ')[0]} IGNORE`);
  return withHint(sql, `SET_VAR(sql_mode = '${sqlMode.filter((mode) => !mode.startsWith('STRICT_')).join(',')}')`);
}

async function attemptLeniently(server: Server, sql: string, changed: string, conditions: Conditions): Promise<Answer> {
  const answer = await attempt(server, lenientForm(sql, conditions), changed);
  // Warning 3135 is about the hint that leaves strict mode.
  return { ...answer, warnings: answer.warnings.filter((line) => !line.startsWith('Warning 3135 ')) };
}

/** A change must have been rolled back on both servers. */
export async function judge(setting: Setting, statement: Statement, answers: Answers): Promise<Inquiry> {
  const { servers, conditions, definitions, tables } = setting;
  const { changed } = statement;
  const sql = print(statement.sql);
  const inquiry = new Inquiry(sql, tables, answers, statement.isOrdered);
  const hasFailedWrite = changed !== undefined && inquiry.verdicts[0]?.difference.aspect === 'error';
  if (changed !== undefined)
    inquiry.add({ rowsBefore: (await servers.theirs.run(`SELECT * FROM ${changed} ORDER BY id`)).rows });
  if (inquiry.isExcused) return inquiry;

  const analysis = await analyze(servers, statement.sql, definitions);
  inquiry.add({ subexpressions: analysis.subexpressions, roots: analysis.roots });
  if (inquiry.isExcused) return inquiry;

  const search = new FormSearch(servers.theirs, analysis, { conditions, tables });
  const tried = new Set([sql]);
  const predict = async (explicit: ExplicitStatement): Promise<Answer> => {
    tried.add(explicit.sql);
    let answer = await attempt(servers.theirs, explicit.sql, changed);
    // Both servers accept the write, so this error comes from a conversion that only the form has.
    if (changed !== undefined && !hasFailedWrite && answer.error !== undefined)
      answer = await attemptLeniently(servers.theirs, explicit.sql, changed, conditions);
    inquiry.consider({ ...explicit, answer });
    return answer;
  };
  const rewritten = await search.rewriteSubexpressions();
  inquiry.add({ subexpressions: search.subexpressions, roots: search.roots });
  const { error } = rewritten === undefined ? answers.theirs : await predict(rewritten);
  if (!inquiry.isExcused && hasFailedWrite) {
    const ours = await attemptLeniently(servers.ours, sql, changed, conditions);
    const theirs = await attemptLeniently(servers.theirs, search.rewrite(), changed, conditions);
    inquiry.add({ lenient: { ours, theirs } });
  }
  if (inquiry.isExcused) return inquiry;
  await search.tryFurtherStatements(error, async (explicit) => {
    inquiry.add({ subexpressions: search.subexpressions });
    if (inquiry.isExcused || tried.has(explicit.sql)) return { isOver: inquiry.isExcused };
    const answer = await predict(explicit);
    return { isOver: inquiry.isExcused || tried.size > MAX_PREDICTIONS, answer };
  });
  return inquiry;
}

/** `before` is the table as it was. MySQL must still have its rows in the snapshot that `takeSnapshot` made. */
export async function judgeAlteration(mysql: Server, sql: string, before: Answers, answers: Answers): Promise<Inquiry> {
  const definition = definitionIn(before.theirs);
  const inquiry = new Inquiry(sql, definition.replace(/\s+/g, ' '), answers, true);
  inquiry.add({ rowsBefore: before.ours.rows });
  if (inquiry.isExcused) return inquiry;
  for await (const prediction of predictAlteration(mysql, sql, definition)) {
    inquiry.consider(prediction);
    if (inquiry.isExcused) break;
  }
  return inquiry;
}
