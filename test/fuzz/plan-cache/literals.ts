/** Generates the variants of a statement that differ only in their literals, and the statements that ORMs send. */

import type { Choices } from '../choices.ts';
import { CONSTANTS } from '../expressions.ts';
import { type Piece, piece } from '../piece.ts';
import { type Table, valueFor } from '../tables.ts';

/** Quoted names and comments are matched too, so that the digits and quotes in them are skipped. */
const TOKEN =
  /`[^`]*`|\/\*.*?\*\/|'(?:[^'\\]|''|\\.)*'|(?<![\p{L}\p{N}_$.@])\d+(?:\.\d+)?(?:e[+-]?\d+)?(?![\p{L}\p{N}_])/gu;
/** Another value in these places would make the order or the choice of the rows arbitrary. */
const BEFORE_ORDINAL = /\b(ORDER|GROUP) BY [^()]*$|\bLIMIT (\d+, )?$|\bOFFSET $/;
const LITERAL_LIST = /\bIN \(((?:\d+|'\w*')(?:, (?:\d+|'\w*'))*)\)/g;

function otherNumber(choices: Choices, like: string): string {
  const digits = (): string => String(choices.below(10 ** choices.between(1, 4)));
  if (choices.once(8))
    return choices.of(['0', '007', '9223372036854775807', '18446744073709551615', '20200102', '1e1']);
  if (like.includes('.') === choices.once(6)) return choices.once(2) ? String(choices.between(0, 9)) : digits();
  return `${digits()}.${choices.once(4) ? digits() : choices.between(10, 99)}`;
}

function otherString(choices: Choices, like: string): string {
  const family = Object.values(CONSTANTS).find((constants) => constants.includes(like)) ?? [like];
  const strings = [...family, like].filter((constant) => /^'[^\\]*'$/.test(constant));
  if (strings.length > 1 && !choices.once(4)) return choices.of(strings);
  if (choices.once(30)) return `'${'x'.repeat(1_100)}'`;
  return /\d/.test(like) ? like.replace(/\d(?=\D*$)/, String(choices.below(10))) : `'${'ab'.repeat(choices.below(4))}'`;
}

/** Names the columns of a query. Without a name, an expression's text is its name, which makes its literals constants. */
export function withAliases(query: Piece): Piece {
  const named = (part: string | Piece, i: number): Piece => piece('other', part, ` AS v${i}`);
  const parts = query.parts.map((part) =>
    typeof part !== 'string' && part.kind === 'list' ? { ...part, parts: part.parts.map(named) } : part,
  );
  return { ...query, parts };
}

/** Returns a function that redraws the same few literals of `sql` each time, as an application does. */
export function variantsOf(sql: string, choices: Choices): () => string {
  const share = choices.of([1, 2, 4]);
  const varies: boolean[] = [];
  const redraw = (token: string, at: number): string => {
    const isKept = /^[`/]/.test(token) || BEFORE_ORDINAL.test(sql.slice(0, at));
    if (isKept || !(varies[at] ??= choices.once(share))) return token;
    if (choices.once(40)) return choices.of(['NULL', 'TRUE', "'1'", '1']);
    return token.startsWith("'") ? otherString(choices, token) : otherNumber(choices, token);
  };
  const resize = (_whole: string, list: string): string => {
    const items = list.split(', ');
    return `IN (${choices.some(choices.between(1, 9), () => choices.of(items)).join(', ')})`;
  };
  return () => sql.replace(TOKEN, redraw).replace(LITERAL_LIST, resize);
}

export interface Shape {
  readonly draw: () => string;
  readonly isOrdered: boolean;
  readonly changed?: string | undefined;
  /** A constant warns once for each batch of rows, and the batches of a slow expression depend on the clock. */
  readonly mayRepeatWarnings?: boolean;
}

export function ormShape(table: Table, choices: Choices): Shape {
  const { name } = table;
  const columns = table.columns.filter(({ isGenerated }, i) => i > 0 && !isGenerated);
  const column = choices.of(columns);
  const value = (of = column): string =>
    choices.once(12) ? choices.of(['TRUE', 'false', '1.5', "''"]) : valueFor(of, choices);
  const id = (): number => table.nextId();
  const list = (item: () => unknown): string => choices.some(choices.between(1, 12), item).join(', ');
  const row = (): string => `(${id()}, ${columns.map((each) => value(each)).join(', ')})`;
  const into = `${choices.of(['INSERT', 'INSERT IGNORE', 'REPLACE'])} INTO ${name} (id, ${columns.map((each) => each.name).join(', ')})`;
  const not = choices.of(['', 'NOT ']);
  const change = (draw: () => string): Shape => ({ draw, isOrdered: true, changed: name });
  const query = (draw: () => string): Shape => ({ draw: () => `${draw()} ORDER BY id`, isOrdered: true });
  return choices.of([
    change(() => `${into} VALUES ${row()}`),
    change(() => `${into} VALUES ${row()}, ${row()}`),
    change(() => `INSERT INTO ${name} SET id = ${id()} ON DUPLICATE KEY UPDATE ${column.name} = ${value()}`),
    change(
      () =>
        `UPDATE ${name} SET ${columns.map((each) => `${each.name} = ${value(each)}`).join(', ')} WHERE id > ${id()}`,
    ),
    change(
      () =>
        `UPDATE ${name} SET ${column.name} = CASE id WHEN ${id()} THEN ${value()} WHEN ${id()} THEN ${value()} END WHERE id IN (${list(id)})`,
    ),
    change(() => `DELETE FROM ${name} WHERE id ${not}IN (${list(id)})`),
    query(() => `SELECT * FROM ${name} WHERE ${column.name} ${not}IN (${list(() => choices.between(0, 20))})`),
    query(
      () =>
        `SELECT * FROM ${name} WHERE ${column.name} ${not}IN (${list(() => choices.of(["'a'", "'B'", "'1'", "''"]))})`,
    ),
    query(() => `SELECT id, ${value()} AS v, COALESCE(${column.name}, ${value()}) AS w, ${value()} FROM ${name}`),
  ]);
}
