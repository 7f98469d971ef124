/** The clauses of DDL statements that affect security, durability or results in MySQL or TiDB, and have no effect in Shoal. */

import { sqlErrors } from '../../../../engine/index.ts';
import type * as ddl from '../../../../parser/index.ts';
import { type CompatibilityHost, type IgnoredFeature, reportIgnored } from '../../../statement/compatibility.ts';
import type { SchemaChange } from '../../../statement/traits.ts';

export type TableStatement = ddl.CreateTable | ddl.AlterTable;

const NOT_ENCRYPTED = 'data is stored unencrypted';
const DATA_DIRECTORY_MESSAGE = 'all tables are stored in the data directory';
const BUILT_IN_TABLESPACES = /^innodb_(file_per_table|system|temporary)$/i;

export function reportIgnoredClauses(host: CompatibilityHost, statement: SchemaChange): void {
  for (const ignored of ignoredClauses(statement)) reportIgnored(host, ignored);
}

function ignoredClauses(statement: SchemaChange): readonly IgnoredFeature[] {
  if (statement.kind === 'create-database' || statement.kind === 'alter-database') {
    const { encryption, readOnly } = statement.options;
    const ignoresReadOnly = readOnly === true && statement.kind === 'create-database';
    return [
      ...(encryption === true ? [{ what: "ENCRYPTION='Y'", instead: NOT_ENCRYPTED }] : []),
      ...(ignoresReadOnly ? [{ what: 'READ ONLY = 1', instead: 'the database can still be written' }] : []),
    ];
  }
  if (statement.kind !== 'create-table' && statement.kind !== 'alter-table') return [];
  const all = optionsOf(statement).flatMap((option) => ignoredOption(option) ?? []);
  if (hasClusteredGlobalKey(statement))
    all.push({ what: 'GLOBAL with CLUSTERED', instead: 'the primary key is local' });
  if (statement.kind === 'create-table' && statement.deletesRowsOnCommit)
    all.push({ what: 'ON COMMIT DELETE ROWS', instead: 'rows stay after COMMIT' });
  // Each partition may repeat an option.
  return [...new Map(all.map((ignored) => [ignored.what, ignored])).values()];
}

function hasClusteredGlobalKey(statement: TableStatement): boolean {
  return [
    ...constraintsOf(statement).flatMap((constraint) => (constraint.kind === 'index' ? [constraint.options] : [])),
    ...columnDefinitionsOf(statement).flatMap(({ options }) =>
      options.filter((option) => option.kind === 'primary-key'),
    ),
  ].some((key) => key.clustered === true && key.global === true);
}

function ignoredOption(option: ddl.TableOption): IgnoredFeature | undefined {
  if (option.kind === 'engine' && option.name.toLowerCase() === 'blackhole')
    return { what: 'ENGINE=BLACKHOLE', instead: 'rows are stored, while a MySQL replica discards them' };
  if (option.kind !== 'other' || option.value === undefined) return undefined;
  const value = String(option.value);
  switch (option.name) {
    case 'encryption':
      if (value.toUpperCase() === 'N' || value === '') return undefined;
      return { what: `ENCRYPTION='${value}'`, instead: NOT_ENCRYPTED, refusal: sqlErrors.cannotFindKeyInKeyring() };
    case 'data_directory':
      return { what: 'DATA DIRECTORY', instead: DATA_DIRECTORY_MESSAGE, refusal: sqlErrors.unknownDataDirectory() };
    case 'index_directory':
      return { what: 'INDEX DIRECTORY', instead: DATA_DIRECTORY_MESSAGE };
    case 'tablespace':
      if (BUILT_IN_TABLESPACES.test(value)) return undefined;
      return { what: 'TABLESPACE', instead: DATA_DIRECTORY_MESSAGE, refusal: sqlErrors.tablespaceMissing(value) };
    default:
      return undefined;
  }
}

/** The columns that the statement defines or redefines. */
export function columnDefinitionsOf(statement: TableStatement): readonly ddl.ColumnDefinition[] {
  if (statement.kind === 'create-table') return statement.columns;
  return statement.actions.flatMap((action) =>
    action.kind === 'add-column' || action.kind === 'modify-column' || action.kind === 'change-column'
      ? [action.column]
      : [],
  );
}

/** The keys and constraints that the statement defines apart from its columns. */
export function constraintsOf(statement: TableStatement): readonly ddl.TableConstraint[] {
  if (statement.kind === 'create-table') return statement.constraints;
  return statement.actions.flatMap((action) => (action.kind === 'add-constraint' ? [action.constraint] : []));
}

/** The options of the table and of its partitions. */
export function optionsOf(statement: TableStatement): readonly ddl.TableOption[] {
  const owners =
    statement.kind === 'create-table' ? [statement] : statement.actions.filter((action) => action.kind === 'options');
  const partitions = partitionsOf(statement).flatMap((partition) => [partition, ...partition.subpartitions]);
  return [...owners, ...partitions].flatMap(({ options }) => options);
}

export function partitionsOf(statement: TableStatement): readonly ddl.PartitionDefinition[] {
  if (statement.kind === 'create-table') return statement.partitioning?.definitions ?? [];
  return statement.actions.flatMap((action) => {
    if (action.kind === 'partition-by') return action.partitioning.definitions;
    if (action.kind === 'add-partition') return action.definitions;
    return action.kind === 'reorganize-partition' ? action.into : [];
  });
}
