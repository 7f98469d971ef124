/** Prints queries as SQL text. See `print-expression.ts` for the guarantees. */

import { assertNever } from '../base/index.ts';
import type {
  Expression,
  GroupBy,
  Hint,
  Identifier,
  IntoClause,
  JsonTableColumn,
  Limit,
  LockingClause,
  OrderItem,
  QueryBody,
  QueryExpression,
  Select,
  SelectItem,
  TableReference,
  WithClause,
} from './ast.ts';
import { ExpressionPrinter, printDataType, printIdentifier, printTableName } from './print-expression.ts';
import { quoteIdentifier, quoteString } from './quoting.ts';

const expressions = new ExpressionPrinter(printQuery);

export function printExpression(expression: Expression): string {
  return expressions.print(expression);
}

/* ------------------------------------------------------------------ queries */

/** Prints a query. Select items without an alias get their result name as one, so that column names are preserved. */
export function printQuery(query: QueryExpression): string {
  const withClause = printWith(query.with);
  const order = query.orderBy.length === 0 ? '' : ` order by ${expressions.order(query.orderBy)}`;
  const into = query.into === undefined ? '' : ` ${printInto(query.into)}`;
  const locking = query.locking.map(printLocking).join('');
  return `${withClause}${printBody(query.body)}${order}${printLimit(query.limit)}${locking}${into}`;
}

export function printWith(clause: WithClause | undefined): string {
  if (clause === undefined) return '';
  const tables = clause.tables.map(
    (table) => `${printIdentifier(table.name)}${columnList(table.columns)} as (${printQuery(table.query)})`,
  );
  return `with ${clause.recursive ? 'recursive ' : ''}${tables.join(', ')} `;
}

export function columnList(columns: readonly Identifier[]): string {
  return columns.length === 0 ? '' : ` (${columns.map(printIdentifier).join(', ')})`;
}

function printBody(body: QueryBody): string {
  switch (body.kind) {
    case 'select':
      return printSelect(body);
    case 'values':
      return `values ${body.rows.map((row) => `row(${expressions.list(row)})`).join(', ')}`;
    case 'table-query':
      return `table ${printTableName(body.table)}`;
    case 'query':
      return `(${printQuery(body)})`;
    case 'set-operation': {
      const operator = `${body.operator}${body.all ? ' all' : ''}`;
      return `${printOperand(body.left)} ${operator} ${printOperand(body.right)}`;
    }
    default:
      return assertNever(body);
  }
}

function printOperand(body: QueryBody): string {
  return body.kind === 'set-operation' ? `(${printBody(body)})` : printBody(body);
}

function printSelect(select: Select): string {
  const parts = ['select'];
  if (select.hints.length > 0) parts.push(printHints(select.hints));
  if (select.distinct) parts.push('distinct');
  if (select.straightJoin) parts.push('straight_join');
  if (select.calcFoundRows) parts.push('sql_calc_found_rows');
  parts.push(...select.options, select.items.map(printItem).join(', '));
  if (select.from.length > 0) parts.push(`from ${select.from.map(printReference).join(', ')}`);
  if (select.where !== undefined) parts.push(`where ${expressions.print(select.where)}`);
  if (select.groupBy !== undefined)
    parts.push(`group by ${groupByText(select.groupBy, (item) => expressions.order([item]), ', ')}`);
  if (select.having !== undefined) parts.push(`having ${expressions.print(select.having)}`);
  if (select.windows.length > 0) {
    const windows = select.windows.map(
      (window) => `${printIdentifier(window.name)} as ${expressions.windowSpecification(window.specification)}`,
    );
    parts.push(`window ${windows.join(', ')}`);
  }
  if (select.qualify !== undefined) parts.push(`qualify ${expressions.print(select.qualify)}`);
  return parts.join(' ');
}

/** Returns the text after GROUP BY. */
export function groupByText(
  { items, rollup, sets }: GroupBy,
  print: (item: OrderItem) => string,
  comma: string,
): string {
  const texts = items.map(print);
  if (sets === undefined) return `${texts.join(comma)}${rollup ? ' with rollup' : ''}`;
  return `grouping sets(${sets.map((set) => `(${set.map((at) => texts[at]).join(comma)})`).join(comma)})`;
}

export function printHints(hints: readonly Hint[]): string {
  return `/*+ ${hints.map((hint) => (hint.argument === '' ? hint.name : `${hint.name}(${hint.argument})`)).join(' ')} */`;
}

function printItem(item: SelectItem): string {
  if (item.kind === 'expression') return `${expressions.print(item.expression)} AS ${quoteIdentifier(item.name)}`;
  const prefix = [item.schema, item.table].filter((part) => part !== undefined).map(printIdentifier);
  return [...prefix, '*'].join('.');
}

/** Keeps the source order of offset and count, which determines the numbering of `?` placeholders. */
export function printLimit(limit: Limit | undefined): string {
  if (limit === undefined) return '';
  const count = expressions.print(limit.count);
  if (limit.offset === undefined) return ` limit ${count}`;
  const offset = expressions.print(limit.offset);
  return limit.offset.start < limit.count.start ? ` limit ${offset}, ${count}` : ` limit ${count} offset ${offset}`;
}

function printLocking(clause: LockingClause): string {
  if (clause.legacy) return ' lock in share mode';
  const tables = clause.tables.length === 0 ? '' : ` of ${clause.tables.map(printTableName).join(', ')}`;
  const wait = clause.wait === 'wait' ? '' : ` ${clause.wait}`;
  const seconds = clause.waitSeconds === undefined ? '' : ` wait ${clause.waitSeconds}`;
  return ` for ${clause.strength}${tables}${wait}${seconds}`;
}

function printInto(into: IntoClause): string {
  switch (into.kind) {
    case 'dumpfile':
      return `into dumpfile ${quoteString(into.file)}`;
    case 'variables':
      return `into ${into.targets
        .map((target) =>
          target.kind === 'user-variable' ? `@${quoteIdentifier(target.name)}` : printIdentifier(target.name),
        )
        .join(', ')}`;
    case 'outfile':
      return printOutfile(into);
    case 'parquet':
      return `into outfile ${quoteString(into.file)} format parquet`;
    default:
      return assertNever(into);
  }
}

function printOutfile(into: Extract<IntoClause, { readonly kind: 'outfile' }>): string {
  const { format } = into;
  const parts = [`into outfile ${quoteString(into.file)}`];
  if (into.charset !== undefined) parts.push(`character set ${into.charset}`);
  const fields: string[] = [];
  if (format.fieldsTerminatedBy !== undefined) fields.push(`terminated by ${quoteString(format.fieldsTerminatedBy)}`);
  if (format.fieldsEnclosedBy !== undefined) {
    fields.push(
      `${format.fieldsOptionallyEnclosed ? 'optionally ' : ''}enclosed by ${quoteString(format.fieldsEnclosedBy)}`,
    );
  }
  if (format.fieldsEscapedBy !== undefined) fields.push(`escaped by ${quoteString(format.fieldsEscapedBy)}`);
  if (fields.length > 0) parts.push('fields', ...fields);
  const lines: string[] = [];
  if (format.linesStartingBy !== undefined) lines.push(`starting by ${quoteString(format.linesStartingBy)}`);
  if (format.linesTerminatedBy !== undefined) lines.push(`terminated by ${quoteString(format.linesTerminatedBy)}`);
  if (lines.length > 0) parts.push('lines', ...lines);
  return parts.join(' ');
}

/* ------------------------------------------------------------------ tables */

export function printReference(reference: TableReference): string {
  switch (reference.kind) {
    case 'table': {
      const parts = [printTableName(reference.table)];
      if (reference.partitions.length > 0) parts.push(`partition${columnList(reference.partitions)}`);
      if (reference.asOf !== undefined) parts.push(`as of timestamp ${expressions.operand(reference.asOf)}`);
      if (reference.sample !== undefined) {
        const { method, percentage } = reference.sample;
        const value = percentage === undefined ? '' : expressions.print(percentage);
        parts.push(`tablesample ${method ?? ''}(${value})`);
      }
      if (reference.alias !== undefined) parts.push(printIdentifier(reference.alias));
      for (const hint of reference.indexHints) {
        const scope = hint.scope === undefined ? '' : ` for ${hint.scope}`;
        parts.push(`${hint.action} index${scope} (${hint.indexes.map(printIdentifier).join(', ')})`);
      }
      return parts.join(' ');
    }
    case 'derived-table': {
      const lateral = reference.lateral ? 'lateral ' : '';
      return `${lateral}(${printQuery(reference.query)}) ${printIdentifier(reference.alias)}${columnList(reference.columns)}`;
    }
    case 'json-table': {
      const columns = reference.columns.map(printJsonColumn).join(', ');
      const document = expressions.print(reference.document);
      return `json_table(${document}, ${quoteString(reference.path)} columns (${columns})) ${printIdentifier(reference.alias)}`;
    }
    case 'join':
      return printJoin(reference);
    default:
      return assertNever(reference);
  }
}

function printJoin(join: Extract<TableReference, { readonly kind: 'join' }>): string {
  const words = {
    inner: 'join',
    cross: 'cross join',
    left: 'left join',
    right: 'right join',
    full: 'full outer join',
    straight: 'straight_join',
  };
  const operator = `${join.natural ? 'natural ' : ''}${words[join.type]}`;
  const on = join.on === undefined ? '' : ` on ${expressions.operand(join.on)}`;
  const using = join.using.length === 0 ? '' : ` using${columnList(join.using)}`;
  return `(${printReference(join.left)} ${operator} ${printReference(join.right)}${on}${using})`;
}

function printJsonColumn(column: JsonTableColumn): string {
  switch (column.kind) {
    case 'ordinality':
      return `${printIdentifier(column.name)} for ordinality`;
    case 'nested':
      return `nested path ${quoteString(column.path)} columns (${column.columns.map(printJsonColumn).join(', ')})`;
    case 'value':
    case 'exists': {
      const exists = column.kind === 'exists' ? ' exists' : '';
      const responses = expressions.onEmptyAndErrorClauses(column.onEmpty, column.onError);
      return `${printIdentifier(column.name)} ${printDataType(column.type)}${exists} path ${quoteString(column.path)}${responses}`;
    }
    default:
      return assertNever(column);
  }
}
