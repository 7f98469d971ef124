/** Generates names (Name_exp_…) for unaliased view columns whose expression text is not a valid or unique name. */

import { sqlErrors } from '../../../engine/index.ts';
import type { QueryBody, QueryExpression, Select, SelectItem } from '../../../parser/index.ts';
import { leadingSelect } from '../../planning/binder/prepare-query.ts';

const MAX_NAME = 64;

interface Column {
  name: string;
  /** The name was derived from an expression's text. */
  isMade: boolean;
}

interface NamedQuery {
  readonly query: QueryExpression;
  readonly names: readonly string[];
}

/**
 * Adds an alias wherever MySQL generates one. `names` are the current column names. Throws 1060 for a duplicate name,
 * unless the view has a column list.
 */
export function nameColumns(query: QueryExpression, names: readonly string[], hasList: boolean): NamedQuery {
  const items = leadingSelect(query)?.items ?? [];
  const wildcards = items.filter(({ kind }) => kind === 'wildcard').length;
  // With several wildcards, columns cannot be matched to items, so the names are left unchanged.
  const width = wildcards === 1 ? names.length - items.length + 1 : 1;
  const itemAt =
    wildcards > 1 ? [] : items.flatMap((item) => Array<SelectItem>(isWildcard(item) ? width : 1).fill(item));
  const columns = names.map((name, i): Column => {
    const item = itemAt[i];
    const isMade = item?.kind === 'expression' && item.alias === undefined && item.expression.kind !== 'column';
    return { name: isMade && !isName(name) ? `Name_exp_${i + 1}` : name, isMade };
  });
  if (!hasList) makeDistinct(columns);
  if (columns.every(({ name }, i) => name === names[i])) return { query, names };
  const named = inFirstSelect(query, (select) => ({
    ...select,
    items: select.items.map((item) => {
      const at = itemAt.indexOf(item);
      const name = columns[at]?.name;
      if (item.kind !== 'expression' || name === undefined || name === names[at]) return item;
      return { ...item, name, alias: { name, quoted: true } };
    }),
  }));
  return { query: named, names: columns.map(({ name }) => name) };
}

function isWildcard({ kind }: SelectItem): boolean {
  return kind === 'wildcard';
}

function makeDistinct(columns: readonly Column[]): void {
  const texts = columns.map(({ name }) => name);
  for (const [i, column] of columns.entries()) {
    for (const [j, other] of columns.slice(0, i).entries()) {
      if (!isSame(column, other.name)) continue;
      const at = column.isMade ? i : j;
      const made = columns[at];
      if (made?.isMade !== true) throw sqlErrors.dupFieldName(column.name);
      made.name = freeName(made, texts[at] ?? '', columns.slice(0, i + 1));
    }
  }
}

function isName(text: string): boolean {
  return text !== '' && text.length <= MAX_NAME && !text.endsWith(' ');
}

function isSame(column: Column, name: string): boolean {
  return column.name.toLowerCase() === name.toLowerCase();
}

function freeName(column: Column, text: string, columns: readonly Column[]): string {
  for (let attempt = 0; ; attempt++) {
    const name = `Name_exp_${attempt === 0 ? '' : `${attempt}_`}${text}`.slice(0, MAX_NAME);
    if (!columns.some((other) => other !== column && isSame(other, name))) return name;
  }
}

function inFirstSelect<T extends QueryBody>(body: T, change: (select: Select) => Select): T;
function inFirstSelect(body: QueryBody, change: (select: Select) => Select): QueryBody {
  if (body.kind === 'query') return { ...body, body: inFirstSelect(body.body, change) };
  if (body.kind === 'set-operation') return { ...body, left: inFirstSelect(body.left, change) };
  return body.kind === 'select' ? change(body) : body;
}
