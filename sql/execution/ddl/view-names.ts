/** Generates names (Name_exp_…) for unaliased view columns whose expression text is not a valid or unique name. */

import { sqlErrors } from '../../../engine/index.ts';
import type { QueryBody, QueryExpression, Select, SelectItem } from '../../../parser/index.ts';
import { leadingSelect } from '../../planning/binder/prepare-query.ts';

const MAX_NAME_LENGTH = 64;

interface Column {
  name: string;
  /** The name was derived from an expression's text. */
  isMade: boolean;
}

interface QueryWithColumnNames {
  readonly query: QueryExpression;
  readonly names: readonly string[];
}

/**
 * Adds an alias wherever MySQL generates one. `names` are the current column names. Throws 1060 for a duplicate name,
 * unless the view has a column list.
 */
export function nameColumns(query: QueryExpression, names: readonly string[], hasList: boolean): QueryWithColumnNames {
  const items = leadingSelect(query)?.items ?? [];
  const wildcards = items.filter(({ kind }) => kind === 'wildcard').length;
  // With several wildcards, columns cannot be matched to items, so the names are left unchanged.
  const width = wildcards === 1 ? names.length - items.length + 1 : 1;
  const itemAt =
    wildcards > 1 ? [] : items.flatMap((item) => Array<SelectItem>(item.kind === 'wildcard' ? width : 1).fill(item));
  const columns = names.map((name, i): Column => {
    const item = itemAt[i];
    const isMade = item?.kind === 'expression' && item.alias === undefined && item.expression.kind !== 'column';
    return { name: isMade && !isValidColumnName(name) ? `Name_exp_${i + 1}` : name, isMade };
  });
  if (!hasList) deduplicateColumnNames(columns);
  if (columns.every(({ name }, i) => name === names[i])) return { query, names };
  const named = mapFirstSelect(query, (select) => ({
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

function deduplicateColumnNames(columns: readonly Column[]): void {
  const texts = columns.map(({ name }) => name);
  /** The positions of the columns so far, by lower-case name. */
  const taken = new Map<string, number>();
  const attempts = new Map<string, number>();
  const unusedName = (text: string): string => {
    for (let attempt = attempts.get(text) ?? 0; ; attempt++) {
      const name = `Name_exp_${attempt === 0 ? '' : `${attempt}_`}${text}`.slice(0, MAX_NAME_LENGTH);
      attempts.set(text, attempt);
      if (!taken.has(name.toLowerCase())) return name;
    }
  };
  for (const [i, column] of columns.entries()) {
    const twin = taken.get(column.name.toLowerCase());
    if (twin !== undefined) {
      const at = column.isMade ? i : twin;
      const made = columns[at];
      if (made?.isMade !== true) throw sqlErrors.dupFieldName(column.name);
      made.name = unusedName(texts[at] ?? '');
      taken.set(made.name.toLowerCase(), at);
    }
    taken.set(column.name.toLowerCase(), i);
  }
}

function isValidColumnName(text: string): boolean {
  return text !== '' && text.length <= MAX_NAME_LENGTH && !text.endsWith(' ');
}

function mapFirstSelect<T extends QueryBody>(body: T, change: (select: Select) => Select): T;
function mapFirstSelect(body: QueryBody, change: (select: Select) => Select): QueryBody {
  if (body.kind === 'query') return { ...body, body: mapFirstSelect(body.body, change) };
  if (body.kind === 'set-operation') return { ...body, left: mapFirstSelect(body.left, change) };
  return body.kind === 'select' ? change(body) : body;
}
