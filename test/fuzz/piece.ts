/** Represents SQL as a tree, so that a failing statement can be shrunk to a minimal one. */

/** The kind of a node. Shrinking may replace a node with another of the same kind. */
export type Kind = 'number' | 'text' | 'moment' | 'time' | 'json' | 'condition' | 'clause' | 'list' | 'other';

export interface Piece {
  readonly kind: Kind;
  readonly parts: readonly (string | Piece)[];
  /** The separator of the parts. Shrinking may remove all parts but one. */
  readonly between?: string;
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

/** Smaller trees, the much smaller ones first. */
export function* smaller(whole: Piece): Generator<Piece> {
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
