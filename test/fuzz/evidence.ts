/**
 * Collects evidence about a statement whose results differ. Each subexpression is evaluated alone on both servers, for
 * all rows, so that excuses can inspect the types and values involved.
 */

import type { Answer, Servers } from './answers.ts';
import { type Piece, print } from './piece.ts';
import { asParsed } from './precedence.ts';

/** A statement or an expression, split at its outermost operands. */
export interface Composite {
  /** The text with `{0}`, `{1}` and so on in place of the operands. */
  readonly template: string;
  readonly operands: readonly Subexpression[];
}

export interface Subexpression extends Composite {
  readonly sql: string;
  /** The text with `?` in place of each operand and its parentheses, such as `LEAST(?, ?)`. */
  readonly shape: string;
  /** The declared type of a column, such as `ENUM('a','b')`. Otherwise MySQL's result type, such as `DATETIME` or `VARBINARY`. */
  readonly type: string;
  readonly isColumn: boolean;
  /** True if it names no column. */
  readonly isConstant: boolean;
  /** The FROM and ORDER BY clauses with which it was evaluated. */
  readonly source: string;
  readonly ours: Answer;
  readonly theirs: Answer;
  /**
   * If it fails, the answers for each row alone, since the first error hides those of later rows. If a
   * table is empty or the statement has an outer join, the answer for a row of NULLs.
   */
  readonly singleRows?: readonly SingleRow[];
}

/** The answers for one row, which `source` selects. */
export type SingleRow = Answers & Pick<Subexpression, 'source'>;

export type Clause = 'select list' | 'condition' | 'order' | 'values';

/** An outermost expression of a statement. */
export interface Root {
  readonly expression: Subexpression;
  readonly clause: Clause;
  /** In a select list, the number of columns that follow it. */
  readonly columnsAfter: number;
}

/** MySQL's answer to an explicit form of the statement, which Shoal's answer to the statement itself has to equal. */
export interface Prediction {
  /** The excuse that made the form. */
  readonly kind: string;
  readonly sql: string;
  readonly answer: Answer;
}

export interface Answers {
  readonly ours: Answer;
  readonly theirs: Answer;
}

/** The answer to a change has the rows of the table, and that to ALTER TABLE has its definition before them. */
export interface Evidence {
  readonly subexpressions: readonly Subexpression[];
  readonly roots?: readonly Root[];
  /** Whether the order of the rows is part of the answer. It is by default. */
  readonly isOrdered?: boolean;
  /** The complete answers, of which a difference shows one aspect. */
  readonly answers?: Answers;
  /** The rows of the changed table before the statement. */
  readonly rowsBefore?: Answer['rows'];
  /** The answers to a failing write when errors about values are only warnings. */
  readonly lenient?: Answers;
  readonly predictions?: readonly Prediction[];
}

const NO_EXPRESSIONS: ReadonlySet<Piece['kind']> = new Set(['clause', 'list', 'other']);
export const MAX_SINGLE_ROWS = 100;
/** Marks an operand while a piece is split. No generated statement has this character. */
const OPERAND = '\uffff';

/** Returns the declared type of a column in a CREATE TABLE statement, in upper case and without attributes other than UNSIGNED. */
export function declaredType(definition: string, column: string): string | undefined {
  const type = new RegExp(`[(,]\\s*[\`"]?${column}[\`"]? (\\w+(?:\\([^)]*\\))?(?: unsigned)?)`, 'i').exec(
    definition,
  )?.[1];
  return type?.toUpperCase();
}

/** Maps the aliases that a statement or subquery defines to their tables. */
function aliasesIn(sql: string): ReadonlyMap<string, string> {
  return new Map([...sql.matchAll(/\b(r\d+)\)? (t\d+)\b/g)].map(([, table = '', alias = '']) => [alias, table]));
}

/** Returns the outermost expressions inside a piece, and the text around them. */
function splitAtOperands({ parts, between = '' }: Piece): {
  readonly text: string;
  readonly operands: readonly Piece[];
} {
  const split = parts.map((part) => {
    if (typeof part === 'string') return { text: part, operands: [] };
    return NO_EXPRESSIONS.has(part.kind) ? splitAtOperands(part) : { text: OPERAND, operands: [part] };
  });
  return { text: split.map(({ text }) => text).join(between), operands: split.flatMap(({ operands }) => operands) };
}

export function fill(template: string, operands: readonly string[]): string {
  return template.replace(/\{(\d+)\}/g, (_, at: string) => operands[Number(at)] ?? '');
}

/** Returns the query that evaluates `sql` for the same rows as the subexpression. */
export function probeOf({ source }: Pick<Subexpression, 'source'>, sql: string): string {
  return `SELECT ${sql} AS v${source}`;
}

function withNullRow(source: string): string {
  const tables = source.replace(/^ FROM | ORDER BY .*/g, '').split(', ');
  return ` FROM (SELECT 1) one${tables.map((table) => ` LEFT JOIN ${table} ON FALSE`).join('')}`;
}

export interface Analysis extends Composite {
  /** Operands precede the expressions that contain them. */
  readonly subexpressions: readonly Subexpression[];
  readonly roots: readonly Root[];
}

class Analyzer {
  readonly #servers: Servers;
  readonly #definitions: ReadonlyMap<string, string>;
  readonly #aliases: ReadonlyMap<string, string>;
  readonly #hasOuterJoin: boolean;
  readonly found = new Map<string, Subexpression>();

  constructor(servers: Servers, statement: Piece, definitions: ReadonlyMap<string, string>) {
    this.#servers = servers;
    this.#definitions = definitions;
    this.#aliases = aliasesIn(print(statement));
    this.#hasOuterJoin = / (LEFT|RIGHT) JOIN /.test(print(statement));
  }

  async split(piece: Piece): Promise<Composite> {
    const { text, operands: pieces } = splitAtOperands(piece);
    const operands: Subexpression[] = [];
    let template = text;
    for (const [i, inner] of pieces.entries()) {
      const operand = await this.#visit(inner);
      const parentheses = (print(inner).length - operand.sql.length) / 2;
      template = template.replace(OPERAND, `${'('.repeat(parentheses)}{${i}}${')'.repeat(parentheses)}`);
      operands.push(operand);
    }
    return { template, operands };
  }

  async #visit(piece: Piece): Promise<Subexpression> {
    const { text, operands } = splitAtOperands(piece);
    const [only] = text === `(${OPERAND})` || text === OPERAND ? operands : [];
    if (only !== undefined) {
      // A bare value may serve as a condition, and is then converted to a number.
      const isConverted = piece.kind === 'condition' && only.kind !== 'condition' && only.kind !== 'number';
      if (isConverted) await this.#visit({ kind: 'condition', parts: [only, ' IS TRUE'] });
      return this.#visit(only);
    }
    const sql = print(piece);
    const known = this.found.get(sql);
    if (known !== undefined) return known;
    const composite = await this.split(piece);
    const named = new Set(sql.match(/\b[rt]\d+(?=\.)/g));
    const own = aliasesIn(sql);
    const source = this.#sourceOf([...named].filter((alias) => !own.has(alias)));
    const { ours, theirs } = await this.#ask(probeOf({ source }, sql));
    const hasNoRows = theirs.rows.length === 0 && composite.operands.length > 0;
    let singleRows: readonly SingleRow[] = [];
    if (theirs.error !== undefined) singleRows = await this.#askForEachRow(sql, source);
    const isOnlyTheirs = theirs.error !== undefined && ours.error === undefined && ours.rows.length === 0;
    if (hasNoRows && (theirs.error === undefined || isOnlyTheirs))
      singleRows = [await this.#askForRow(sql, withNullRow(source))];
    else if (this.#hasOuterJoin && source !== '' && composite.operands.length > 0)
      singleRows = [...singleRows, await this.#askForRow(sql, withNullRow(source))];
    const [type = 'UNKNOWN'] = [theirs, ours, ...singleRows.map((row) => row.theirs)].flatMap(({ types }) => types);
    const [, alias, column] = /^(\w+)\.([a-z][\w\p{L}]*)$/u.exec(sql) ?? [];
    const declared = alias && column && declaredType(this.#definitions.get(this.#tableOf(alias)) ?? '', column);
    // Without rows, every form of an expression would agree with Shoal.
    const shown = singleRows.find(
      (row) => hasNoRows && (theirs.error ?? row.ours.error ?? row.theirs.error) === undefined,
    );
    const subexpression = {
      ...composite,
      sql,
      shape: text.replaceAll(OPERAND, '?'),
      type: declared ?? type,
      isColumn: declared !== undefined,
      isConstant: named.size === 0,
      ...(shown ?? { source, ours, theirs }),
      singleRows,
    };
    this.found.set(sql, subexpression);
    return subexpression;
  }

  async #ask(sql: string): Promise<Answers> {
    const [ours, theirs] = await Promise.all([this.#servers.ours.ask(sql), this.#servers.theirs.ask(sql)]);
    return { ours, theirs };
  }

  async #askForRow(sql: string, source: string): Promise<SingleRow> {
    return { ...(await this.#ask(probeOf({ source }, sql))), source };
  }

  /** Returns nothing if the expression reads no table. */
  async #askForEachRow(sql: string, source: string): Promise<readonly SingleRow[]> {
    const [from, ids] = source.split(' ORDER BY ');
    if (ids === undefined) return [];
    const answers: SingleRow[] = [];
    for (const row of (await this.#servers.theirs.ask(`SELECT ${ids}${source} LIMIT ${MAX_SINGLE_ROWS}`)).rows)
      answers.push(await this.#askForRow(sql, `${from} WHERE (${ids}) = (${row.join(', ')})`));
    return answers;
  }

  #tableOf(alias: string): string {
    return this.#aliases.get(alias) ?? alias;
  }

  #sourceOf(aliases: readonly string[]): string {
    if (aliases.length === 0) return '';
    const tables = aliases.map((alias) => `${this.#tableOf(alias)} ${alias}`);
    return ` FROM ${tables.join(', ')} ORDER BY ${aliases.map((alias) => `${alias}.id`).join(', ')}`;
  }
}

const CLAUSES: Readonly<Record<string, Clause>> = {
  SELECT: 'select list',
  WHERE: 'condition',
  ON: 'condition',
  HAVING: 'condition',
  ORDER: 'order',
};

function rootsOf({ template, operands }: Composite): readonly Root[] {
  return operands.map((expression, i) => {
    const [before = '', after = ''] = template.split(`{${i}}`);
    const keyword = before.match(/\b(SELECT|WHERE|ON|HAVING|ORDER|VALUES|UPDATE)\b/g)?.at(-1) ?? '';
    const columnsAfter = after.split(' FROM ', 1)[0]?.match(/\{/g)?.length ?? 0;
    return { expression, clause: CLAUSES[keyword] ?? 'values', columnsAfter };
  });
}

export async function analyze(
  servers: Servers,
  statement: Piece,
  definitions: ReadonlyMap<string, string>,
): Promise<Analysis> {
  const analyzer = new Analyzer(servers, statement, definitions);
  const composite = await analyzer.split(asParsed(statement));
  return { ...composite, subexpressions: [...analyzer.found.values()], roots: rootsOf(composite) };
}

/** Returns all subexpressions of a statement, operands before the expressions that contain them. */
export async function evaluateSubexpressions(
  servers: Servers,
  statement: Piece,
  definitions: ReadonlyMap<string, string>,
): Promise<readonly Subexpression[]> {
  return (await analyze(servers, statement, definitions)).subexpressions;
}

/** Returns the expression and everything inside it, the outermost first. */
export function withDescendants(one: Subexpression): readonly Subexpression[] {
  return [...new Set([one, ...one.operands.flatMap(withDescendants)])];
}
