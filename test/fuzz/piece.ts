/** Represents SQL as a tree, so that a failing statement can be shrunk to a minimal one. */

/** The kind of a node. Shrinking may replace a node with another of the same kind. */
export type Kind = 'number' | 'text' | 'moment' | 'time' | 'json' | 'condition' | 'clause' | 'list' | 'other';

export interface Piece {
  readonly kind: Kind;
  readonly parts: readonly (string | Piece)[];
  /** The separator of the parts. Shrinking may remove all parts but one. */
  readonly between?: string;
  /** Set for a literal that a placeholder can replace. It draws another literal for the same place. */
  readonly redraw?: () => string;
}

export function piece(kind: Kind, ...parts: readonly (string | Piece)[]): Piece {
  return { kind, parts };
}

/** Several of the same, as the columns of a SELECT. */
export function list(parts: readonly Piece[], between = ', '): Piece {
  return { kind: 'list', parts, between };
}

/** Returns an optional part, which shrinking may remove. */
export function clause(...parts: readonly (string | Piece)[]): Piece {
  return { kind: 'clause', parts };
}

export function parameter(redraw: () => string): Piece {
  return { kind: 'other', parts: [redraw()], redraw };
}

/** Replaces the literals that `parameter` made, from left to right. */
export function mapParameters(whole: Piece, map: (literal: string, redraw: () => string) => string): Piece {
  if (whole.redraw !== undefined) return { ...whole, parts: [map(print(whole), whole.redraw)] };
  return { ...whole, parts: whole.parts.map((part) => (typeof part === 'string' ? part : mapParameters(part, map))) };
}

/** Builds a piece from a template literal. */
export function sql(texts: TemplateStringsArray, ...values: readonly (string | Piece)[]): Piece {
  return piece('other', ...texts.flatMap((text, i) => [text, values[i] ?? '']));
}

export function print({ parts, between = '' }: Piece): string {
  return parts.map((part) => (typeof part === 'string' ? part : print(part))).join(between);
}

const SIMPLEST: Readonly<Record<Kind, readonly string[]>> = {
  number: ['NULL', '1'],
  text: ['NULL', "'a'"],
  moment: ['NULL', "'2020-01-02'", "DATE'2020-01-02'"],
  time: ['NULL', "TIME'01:02:03'"],
  json: ['NULL', "'[1]'"],
  condition: ['TRUE'],
  clause: [''],
  list: [],
  other: [],
};

const MAX_SHRINKING_STEPS = 300;

/** Replaces parts by simpler ones for as long as `test` still returns a difference. */
export async function shrink<T>(
  whole: Piece,
  first: T,
  test: (candidate: Piece) => Promise<T | undefined>,
): Promise<{ readonly sql: Piece; readonly difference: T }> {
  let smallest = { sql: whole, difference: first };
  let steps = 0;
  for (let isSmaller = true; isSmaller;) {
    isSmaller = false;
    for (const candidate of smaller(smallest.sql)) {
      if (++steps > MAX_SHRINKING_STEPS) return smallest;
      const difference = await test(candidate);
      if (difference === undefined) continue;
      [smallest, isSmaller] = [{ sql: candidate, difference }, true];
      break;
    }
  }
  return smallest;
}

/** Smaller trees, the much smaller ones first. */
function* smaller(whole: Piece): Generator<Piece> {
  const { kind, parts, between } = whole;
  const text = print(whole);
  for (const simple of SIMPLEST[kind]) if (simple.length < text.length) yield piece(kind, simple);
  yield* insides(whole, kind);
  if (between !== undefined && parts.length > 1)
    for (let i = 0; i < parts.length; i++) yield { ...whole, parts: parts.filter((_, at) => at !== i) };
  for (const [i, part] of parts.entries()) {
    if (typeof part === 'string') continue;
    for (const less of smaller(part)) yield { ...whole, parts: parts.map((old, at) => (at === i ? less : old)) };
  }
}

/** The nearest pieces of a kind below a piece. */
function* insides({ parts }: Piece, kind: Kind): Generator<Piece> {
  if (kind === 'clause' || kind === 'list' || kind === 'other') return;
  for (const part of parts) {
    if (typeof part === 'string') continue;
    if (part.kind === kind) yield part;
    else yield* insides(part, kind);
  }
}
