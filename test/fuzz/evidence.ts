/**
 * Collects evidence about a statement whose results differ. Each subexpression is evaluated alone on both servers, for
 * all rows, so that the rules for known differences can inspect the types and values involved.
 */

import type { Answer, Servers } from './answers.ts';
import { type Piece, print } from './piece.ts';

export interface Subexpression {
  readonly sql: string;
  /** The text with `?` in place of each operand, such as `LEAST(?, ?)`. */
  readonly shape: string;
  readonly operands: readonly Subexpression[];
  /** The declared type of a column, such as `ENUM('a','b')`. Otherwise MySQL's result type, such as `DATETIME` or `VARBINARY`. */
  readonly type: string;
  readonly isColumn: boolean;
  /** True if it names no column. */
  readonly isConstant: boolean;
  readonly ours: Answer;
  readonly theirs: Answer;
}

export interface Evidence {
  readonly subexpressions: readonly Subexpression[];
  /** True if the statement has no part that the difference can do without. */
  readonly isShrunk: boolean;
}

const NO_EXPRESSIONS: ReadonlySet<Piece['kind']> = new Set(['clause', 'list', 'other']);

/** Returns the declared type of a column in a CREATE TABLE statement, in upper case and without attributes other than UNSIGNED. */
export function declaredType(definition: string, column: string): string | undefined {
  const type = new RegExp(`[(,] ?[\`"]?${column}[\`"]? (\\w+(?:\\([^)]*\\))?(?: unsigned)?)`, 'i').exec(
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
  readonly shape: string;
  readonly operands: readonly Piece[];
} {
  const split = parts.map((part) => {
    if (typeof part === 'string') return { shape: part, operands: [] };
    return NO_EXPRESSIONS.has(part.kind) ? splitAtOperands(part) : { shape: '?', operands: [part] };
  });
  return { shape: split.map(({ shape }) => shape).join(between), operands: split.flatMap(({ operands }) => operands) };
}

/** Returns all subexpressions of a statement, operands before the expressions that contain them. */
export async function evaluateSubexpressions(
  servers: Servers,
  statement: Piece,
  definitions: ReadonlyMap<string, string>,
): Promise<readonly Subexpression[]> {
  const aliases = aliasesIn(print(statement));
  const tableOf = (alias: string): string => aliases.get(alias) ?? alias;
  const found = new Map<string, Subexpression>();

  const visitAll = async (pieces: readonly Piece[]): Promise<Subexpression[]> => {
    const visited: Subexpression[] = [];
    for (const piece of pieces) visited.push(await visit(piece));
    return visited;
  };

  const visit = async (piece: Piece): Promise<Subexpression> => {
    const { shape, operands: inner } = splitAtOperands(piece);
    const [only] = shape === '(?)' || shape === '?' ? inner : [];
    if (only !== undefined) {
      // A bare value may serve as a condition, and is then converted to a number.
      const isConverted = piece.kind === 'condition' && only.kind !== 'condition' && only.kind !== 'number';
      if (isConverted) await visit({ kind: 'condition', parts: [only, ' IS TRUE'] });
      return visit(only);
    }
    const sql = print(piece);
    const known = found.get(sql);
    if (known !== undefined) return known;
    const operands = await visitAll(inner);
    const named = new Set(sql.match(/\b[rt]\d+(?=\.)/g));
    const own = aliasesIn(sql);
    const outer = [...named].filter((alias) => !own.has(alias));
    const from = outer.length === 0 ? '' : ` FROM ${outer.map((alias) => `${tableOf(alias)} ${alias}`).join(', ')}`;
    const order = outer.length === 0 ? '' : ` ORDER BY ${outer.map((alias) => `${alias}.id`).join(', ')}`;
    const probe = `SELECT ${sql} AS v${from}${order}`;
    const [ours, theirs] = await Promise.all([servers.ours.ask(probe), servers.theirs.ask(probe)]);
    const [, alias, column] = /^(\w+)\.([a-z][\w\p{L}]*)$/u.exec(sql) ?? [];
    const declared = alias && column && declaredType(definitions.get(tableOf(alias)) ?? '', column);
    const type = declared ?? theirs.types[0] ?? 'UNKNOWN';
    const subexpression = {
      sql,
      shape,
      operands,
      type,
      isColumn: declared !== undefined,
      isConstant: named.size === 0,
      ours,
      theirs,
    };
    found.set(sql, subexpression);
    return subexpression;
  };

  await visitAll(splitAtOperands(statement).operands);
  return [...found.values()];
}
