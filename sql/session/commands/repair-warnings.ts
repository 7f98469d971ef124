/** The part of CHECK TABLE that reports what a migration has left to the user, and the duplicates of suspended keys. */

import {
  type ColumnInfo,
  type Datum,
  type FieldType,
  type IndexInfo,
  isOrderedIndex,
  SqlError,
  type TableInfo,
  valueFormatterOf,
} from '../../../engine/index.ts';
import { quoteIdentifier } from '../../../parser/index.ts';
import { mayHaveOutdatedValues } from '../../schema/table/function-revision.ts';
import { CapturingWriter } from '../state/capture.ts';
import type { Session } from '../state/session.ts';
import type { MaintenanceMessage } from './maintenance-rows.ts';

const MAX_NAMED_DUPLICATES = 100;
/** Errors 1142 and 1143, for a missing privilege on a table or a column. */
const ACCESS_ERRORS: ReadonlySet<number> = new Set([1142, 1143]);

/** It reads no rows. */
export function repairWarnings(table: TableInfo): readonly MaintenanceMessage[] {
  const alter = `ALTER TABLE ${quoteIdentifier(table.name)}`;
  const keys = suspendedKeys(table).map(
    ({ name, suspended }) =>
      `Index '${name}' was a ${suspended} key until a migration found duplicates. Change or delete them, and run ${alter} FORCE.`,
  );
  const partitions = `A migration removed the partitions, which the rows did not fit. Run ${alter} PARTITION BY …, or FORCE to do without.`;
  const texts = [...keys, ...(table.hasLostPartitions ? [partitions] : []), ...outdatedValueWarnings(table)];
  return texts.map((text) => ['Warning', text]);
}

function suspendedKeys({ indexes }: TableInfo): readonly IndexInfo[] {
  return indexes.filter(({ suspended }) => suspended !== undefined);
}

function outdatedValueWarnings({ columns, indexes }: TableInfo): readonly string[] {
  return columns.filter(mayHaveOutdatedValues).map(({ name, offset, isIndexExpression }) => {
    const index = indexes.find((each) => each.columns.some(({ columnOffset }) => columnOffset === offset));
    const subject = isIndexExpression === true ? `Index '${index?.name}'` : `Column '${name}'`;
    return `${subject} may have values that an earlier version computed differently. Drop it and add it again.`;
  });
}

/** Names the rows that are duplicates in a suspended key. Only an account that may read them gets their values. */
export async function duplicateWarnings(
  session: Session,
  database: string,
  table: TableInfo,
): Promise<{ readonly messages: readonly MaintenanceMessage[]; readonly hasDuplicates: boolean }> {
  const texts: string[] = [];
  let hasDuplicates = false;
  for (const index of suspendedKeys(table).filter(isOrderedIndex)) {
    try {
      const found = await describeDuplicates(session, database, table, index);
      texts.push(...found);
      hasDuplicates ||= found.length > 0;
    } catch (error) {
      if (!(error instanceof SqlError) || !ACCESS_ERRORS.has(error.errno)) throw error;
      texts.push(`Index '${index.name}' was not searched for duplicates, which needs the SELECT privilege.`);
    }
  }
  return { messages: texts.map((text) => ['Warning', text]), hasDuplicates };
}

async function describeDuplicates(
  session: Session,
  database: string,
  table: TableInfo,
  index: IndexInfo,
): Promise<readonly string[]> {
  const primary = table.indexes.find((each) => each.primary)?.columns ?? [];
  const identifying = primary.map(({ columnOffset }) => table.columns[columnOffset]!);
  const writer = new CapturingWriter();
  const query = duplicatesQuery(database, table, index, identifying);
  await session.statements.runText(query, { writer, more: false, isInternal: true });
  const texts = writer.resultRows.slice(0, MAX_NAMED_DUPLICATES).map((row) => {
    const shown = row.map((value, i) => visibleText(value, writer.resultColumns[i]!.type));
    const key = identifying.map(({ name }, i) => `${name} = '${shown[index.columns.length + i]}'`).join(', ');
    const entry = shown.slice(0, index.columns.length).join('-');
    return `Index '${index.name}' has the duplicate entry '${entry}'${key === '' ? '' : ` in the row with ${key}`}.`;
  });
  return writer.resultRows.length > texts.length ? [...texts, `Index '${index.name}' has more duplicates.`] : texts;
}

/** Returns a query for the index's values and `others` in the rows that are equal in it. */
function duplicatesQuery(database: string, table: TableInfo, index: IndexInfo, others: readonly ColumnInfo[]): string {
  const keys = index.columns.map(({ columnOffset, prefixLength }) => {
    const { name, generated, isIndexExpression } = table.columns[columnOffset]!;
    const whole = isIndexExpression === true ? `(${generated?.text})` : quoteIdentifier(name);
    return prefixLength < 0 ? whole : `LEFT(${whole}, ${prefixLength})`;
  });
  const values = [...keys, ...others.map(({ name }) => quoteIdentifier(name))];
  const names = values.map((_, i) => `c${i}`).join(', ');
  return `SELECT ${names} FROM (
    SELECT ${values.join(', ')}, COUNT(*) OVER (PARTITION BY ${keys.join(', ')})
    FROM ${quoteIdentifier(database)}.${quoteIdentifier(table.name)}
    WHERE ${keys.map((key) => `${key} IS NOT NULL`).join(' AND ')}
  ) AS entries (${names}, copies) WHERE copies > 1 ORDER BY ${names} LIMIT ${MAX_NAMED_DUPLICATES + 1}`;
}

/** Writes out the characters that cannot be seen, since duplicates often differ only in those. */
function visibleText(value: Datum, type: FieldType): string {
  const escaped = (character: string): string =>
    `<U+${character.codePointAt(0)!.toString(16).toUpperCase().padStart(4, '0')}>`;
  if (value instanceof Uint8Array) return `0x${Buffer.from(value).toString('hex')}`;
  return valueFormatterOf(type)(value!).replace(/(?! )[\p{Z}\p{C}\p{Default_Ignorable_Code_Point}]/gu, escaped);
}
