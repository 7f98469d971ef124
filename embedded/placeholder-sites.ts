/** Finds the placeholders of a statement, and classifies each by the tokens around it. */

import { TOKEN, type TokenList, tokensOf } from '../parser/index.ts';

export type SiteKind =
  /** The placeholder is `??`. */
  | 'identifier'
  /** It follows VALUES. */
  | 'rows'
  /** It follows SET or ON DUPLICATE KEY UPDATE. */
  | 'assignments'
  /** It is a whole item of a comma-separated list. */
  | 'item'
  /** Only one value can stand there. */
  | 'operand';

/** A parenthesized list, or a clause such as SELECT or LIMIT. */
export interface SqlList {
  /** The keyword or function name that introduces the list, in upper case. It is '' for a row or bare parentheses. */
  readonly name: string;
  items: number;
  /** For IN, this is the number of columns on its left. */
  readonly width: number;
}

export interface PlaceholderSite {
  readonly kind: SiteKind;
  readonly list: Readonly<SqlList>;
  /** These are byte offsets, like those of the adjacent commas. */
  readonly start: number;
  readonly end: number;
  readonly commaBefore: number | undefined;
  readonly commaAfter: number | undefined;
}

const CLAUSE_WITH_LIST = /^(SELECT|DISTINCT|BY|LIMIT)$/;
const AFTER_ITEM = /^([,)]|FROM|WHERE|HAVING|ORDER|LIMIT|UNION|EXCEPT|INTERSECT|INTO|FOR|LOCK|ON)$/;
/** After these words, a parenthesis starts a row or an expression instead of arguments. */
const BEFORE_EXPRESSION =
  /^(ROW|SELECT|DISTINCT|BY|WHERE|HAVING|ON|AND|OR|XOR|NOT|CASE|WHEN|THEN|ELSE|DO|LIKE|BETWEEN)$/;
const VALUES_KEYWORD = /^VALUES?$/;

/** Returns the list that starts at token `at`. `previous` is the list that has ended last. */
function openList({ source, types, symbols, starts, ends }: TokenList, at: number, previous: SqlList): SqlList {
  const before = symbols[at - 1] === 'ROW' ? at - 2 : at - 1;
  const isNextRow = symbols[before] === ',' && symbols[before - 1] === ')' && previous.name === 'VALUES';
  if (isNextRow || VALUES_KEYWORD.test(symbols[before] ?? '')) return { name: 'VALUES', items: 1, width: 1 };
  const word =
    at === 0 || types[at - 1] === TOKEN.operator ? '' : source.slice(starts[at - 1], ends[at - 1]).toUpperCase();
  const followsRow = symbols[symbols[at - 2] === 'NOT' ? at - 3 : at - 2] === ')' && previous.name === '';
  const isCall = symbols[0] === 'CALL' && symbols.indexOf('(') === at;
  const name = isCall ? 'CALL' : BEFORE_EXPRESSION.test(word) ? '' : word;
  return { name, items: 1, width: followsRow ? previous.items : 1 };
}

function kindAt({ types, symbols, starts, ends }: TokenList, at: number): SiteKind {
  if (types[at + 1] === TOKEN.parameter && starts[at + 1] === ends[at]) return 'identifier';
  const before = symbols[at - 1] ?? '';
  if (VALUES_KEYWORD.test(before)) return 'rows';
  if (before === 'SET' || (before === 'UPDATE' && symbols[at - 2] === 'KEY')) return 'assignments';
  const startsItem = before === '(' || before === ',' || CLAUSE_WITH_LIST.test(before);
  return startsItem && (types[at + 1] === TOKEN.end || AFTER_ITEM.test(symbols[at + 1] ?? '')) ? 'item' : 'operand';
}

export function placeholderSites(sql: Uint8Array): PlaceholderSite[] {
  const tokens = tokensOf(sql);
  const { types, symbols, starts, ends } = tokens;
  const commaAt = (at: number): number | undefined => (symbols[at] === ',' ? starts[at] : undefined);
  const sites: PlaceholderSite[] = [];
  const enclosing: SqlList[] = [];
  let list: SqlList = { name: '', items: 1, width: 1 };
  let previous = list;
  for (let at = 0; at < types.length; at++) {
    const symbol = symbols[at] as string;
    if (symbol === '(') {
      enclosing.push(list);
      list = openList(tokens, at, previous);
    } else if (symbol === ')') {
      previous = list;
      list = enclosing.pop() ?? list;
    } else if (symbol === ',') list.items++;
    else if (CLAUSE_WITH_LIST.test(symbol)) list = { name: symbol, items: 1, width: 1 };
    else if (types[at] === TOKEN.parameter) {
      const kind = kindAt(tokens, at);
      const first = kind === 'identifier' ? at++ : at;
      const [start, end] = [starts[first] as number, ends[at] as number];
      sites.push({ kind, list, start, end, commaBefore: commaAt(first - 1), commaAfter: commaAt(at + 1) });
    }
  }
  return sites;
}
