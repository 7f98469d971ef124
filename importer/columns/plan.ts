/** Derives the columns of the import from the profiles of the file's columns. */

import {
  type ColumnNameAndType,
  findColumnByName,
  ImportError,
  quoteForMessage,
  type ReadContext,
  type Settings,
  type TableColumn,
} from '../reading.ts';
import { type ColumnType, declaredType, describeExample, inferredType, isText, isTextType } from './column-type.ts';
import { columnNames } from './names.ts';
import type { ColumnProfile } from './profile.ts';

/** This many columns of VARCHAR(255) leave room for others in MySQL's row size of 65,535 bytes. */
const MAX_VARCHAR_COLUMNS = 50;

export interface PlannedColumn extends ColumnType, ColumnNameAndType {
  /** The position of its cells in a row. */
  readonly position: number;
}

export interface ImportColumnPlan {
  readonly columns: readonly PlannedColumn[];
  readonly notes: readonly string[];
}

/**
 * Returns the name of each column and its type if that is given, by an option or by the table that exists. Throws if a name is
 * unknown.
 */
export function declaredColumns(
  names: readonly string[],
  existing: readonly ColumnNameAndType[] | undefined,
  settings: Settings,
): readonly { readonly name: string; readonly type?: string }[] {
  const given = Object.entries(settings.types ?? {}).map(([name, type]) => ({ name, type }));
  const columns = names.map((name) => ({ name }));
  for (const name of [...given.map((each) => each.name), ...(settings.primaryKey ?? [])]) {
    if (findColumnByName(columns, name) === undefined)
      throw new ImportError(
        `the file has no column ${quoteForMessage(name)}; its columns are ${names.map(quoteForMessage).join(', ')}`,
      );
  }
  return names.map((name) => {
    if (existing === undefined) return { ...findColumnByName(given, name), name };
    const column = findColumnByName(existing, name);
    if (column !== undefined) return column;
    throw new ImportError(
      `the table has no column ${quoteForMessage(name)}; its columns are ${existing.map((each) => quoteForMessage(each.name)).join(', ')}`,
    );
  });
}

/** As in INSERT, invisible columns get no fields, unless the file has a field for every column, as an exported table does. */
function namesByPosition(existing: readonly TableColumn[], count: number, notes: string[]): readonly string[] {
  const columns = count === existing.length ? existing : existing.filter(({ isInvisible }) => !isInvisible);
  if (count > columns.length)
    throw new ImportError(`the file has ${count} columns, but the table has only ${columns.length}`);
  if (columns.some(({ isInvisible }) => isInvisible))
    notes.push('The file has a field for every column, so the invisible columns were filled too.');
  return columns.slice(0, count).map(({ name }) => name);
}

/** Throws if the file is ambiguous or does not fit. */
export function planImportColumns(reading: ReadContext, profiles: readonly ColumnProfile[]): ImportColumnPlan {
  const { settings, detected, existing } = reading;
  const notes: string[] = [];
  const isPositional = existing !== undefined && detected.header === false;
  // A column with neither a name nor values comes from a trailing separator, or from a margin of the sheet.
  const used = [...profiles.keys()].filter(
    (at) =>
      (reading.names[at] ?? '').trim() !== '' ||
      (profiles[at] as ColumnProfile).longest > 0 ||
      (detected.header === false && at < reading.names.length && detected.sheet === undefined),
  );
  const [first] = used;
  if (first === undefined) throw new ImportError('the file has no data');
  // Leaving out an empty column between others would shift the values that are matched by position.
  const positions = isPositional ? [...profiles.keys()].slice(first, (used.at(-1) as number) + 1) : used;
  if (isPositional && first > 0)
    notes.push(
      "The empty columns at the left of the sheet were skipped before the others were matched to the table's.",
    );
  const written = isPositional
    ? namesByPosition(existing, positions.length, notes)
    : positions.map((position) => reading.names[position] ?? '');
  const declared = declaredColumns(columnNames(written, notes, existing), existing, settings);
  const context = {
    settings,
    notes,
    profiles: profiles.filter((_, position) => !isTextType(declared[positions.indexOf(position)]?.type)),
    isCommaSeparated: detected.separator?.startsWith(',') === true,
    isJson: detected.header === undefined,
    allowsVarchar: profiles.filter(isText).length <= MAX_VARCHAR_COLUMNS,
  };
  const columns = declared.map(({ name, type }, at): PlannedColumn => {
    const position = positions[at] as number;
    const profile = profiles[position] as ColumnProfile;
    const chosen =
      type === undefined ? inferredType(name, profile, context) : declaredType(name, type, profile, context);
    const { missing } = profile.examples;
    if (missing !== undefined && !['text', 'json', 'literal'].includes(chosen.conversion)) {
      notes.push(
        `In column ${quoteForMessage(name)}, values such as ${describeExample(missing)} became NULL. To say which values do, use ${settings.option('null')}.`,
      );
    }
    return { name, position, ...chosen };
  });
  return { columns, notes };
}
