/**
 * Floating-point addition is not associative, so a sum depends on the order in which the plan reads the rows. The forms
 * here make MySQL add the values of each group in the order of a primary key or an index.
 */

import type { Subexpression } from '../evidence.ts';
import type { AnalyzedStatement } from './excuse.ts';

interface Source {
  readonly table: string;
  readonly alias: string;
}

const SUM = /^(SUM|AVG|STD|VAR_SAMP)\((DISTINCT )?\?\)$/;

/** Returns the tables of the outermost query. Those of subqueries are not in its template. */
function sourcesOf(template: string): readonly Source[] {
  return [...template.matchAll(/\b(r\d+)\)? (t\d+)\b/g)].map(([, table = '', alias = '']) => ({ table, alias }));
}

/** Returns the sort keys of the primary key and of each index. */
function scanOrders({ table, alias }: Source, definitions: string): readonly string[] {
  const definition = new RegExp(`CREATE TABLE ${table} .*`).exec(definitions)?.[0] ?? '';
  const indexes = [...definition.matchAll(/KEY k\d \(([^)]+)\)/g)].map(([, parts = '']) => parts.split(', '));
  return [[], ...indexes].map((parts) => [...parts, 'id'].map((part) => `${alias}_row.${part}`).join(', '));
}

/** Collects the values of a group with the ids of their rows, sorts them, and aggregates them in that order. */
function inOrder({ shape, template }: Subexpression, sources: readonly Source[], order: string): string {
  const [, name, distinct] = SUM.exec(shape) ?? [];
  const operand = template.replace(/^\w+\((DISTINCT )?/, '(');
  const group = `(SELECT JSON_ARRAYAGG(JSON_ARRAY(${operand} + 0e0, ${sources.map(({ alias }) => `${alias}.id`).join(', ')})) items) collected`;
  const ids = sources.map(({ alias }, i) => `${alias}_id INT PATH '$[${i + 1}]'`);
  const items = `JSON_TABLE(items, '$[*]' COLUMNS (term DOUBLE PATH '$[0]', ${ids.join(', ')})) item`;
  const rows = sources.map(({ table, alias }) => ` LEFT JOIN ${table} ${alias}_row ON ${alias}_row.id = ${alias}_id`);
  const numbered = `SELECT term, ROW_NUMBER() OVER (ORDER BY ${order}) n FROM ${group}, ${items}${rows.join('')}`;
  // MySQL ignores the ORDER BY of a derived table that has no LIMIT.
  const sorted = `SELECT term FROM (${numbered}) numbered GROUP BY term${distinct ? '' : ', n'} ORDER BY MIN(n) LIMIT ${2 ** 32}`;
  return `(SELECT ${name}(term) FROM (${sorted}) sorted)`;
}

/** Returns one statement for each table that can drive the join, and each order in which that table can be read. */
export function withOrderedSums({ template, subexpressions, tables, rewrite }: AnalyzedStatement): readonly string[] {
  const sums = subexpressions.filter(({ shape, type }) => SUM.test(shape) && type === 'DOUBLE');
  const sources = sums.length === 0 ? [] : sourcesOf(template);
  return sources.flatMap((first) => {
    const others = sources.filter((source) => source !== first).map(({ alias }) => `${alias}_id`);
    return scanOrders(first, tables).map((order) =>
      rewrite(new Map(sums.map((sum) => [sum, inOrder(sum, sources, [order, ...others].join(', '))]))),
    );
  });
}
