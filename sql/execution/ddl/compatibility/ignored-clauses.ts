/** The clauses of DDL statements that affect security, durability or results in MySQL or TiDB, and have no effect in Shoal. */

import { sqlErrors } from '../../../../engine/index.ts';
import type * as ddl from '../../../../parser/index.ts';
import {
  type CompatibilityHost,
  type IgnoredFeature,
  refuseUnlessReplayed,
  warnOfIgnored,
} from '../../../statement/compatibility.ts';
import type { SchemaChange } from '../../../statement/traits.ts';

export type TableStatement = ddl.CreateTable | ddl.AlterTable;

const DATA_DIRECTORY_MESSAGE = 'all tables are stored in the data directory';
const BUILT_IN_TABLESPACES = /^innodb_(file_per_table|system|temporary)$/i;

export function checkIgnoredClauses(host: CompatibilityHost, statement: SchemaChange): void {
  if (statement.kind === 'create-database' || statement.kind === 'alter-database') {
    const { encryption, readOnly } = statement.options;
    if (encryption === true) refuseUnlessReplayed(host, encryptionClause('Y'));
    if (readOnly === true && statement.kind === 'create-database') {
      const refusal = sqlErrors.syntaxOfShoalOnly('READ ONLY');
      refuseUnlessReplayed(host, { what: 'READ ONLY = 1', instead: 'the database can still be written', refusal });
    }
  }
  if (statement.kind !== 'create-table' && statement.kind !== 'alter-table') return;
  for (const ignored of ignoredTableClauses(statement)) refuseUnlessReplayed(host, ignored);
  if (hasClusteredGlobalKey(statement))
    warnOfIgnored(host, { what: 'GLOBAL with CLUSTERED', instead: 'the primary key is local' });
}

/** Storage locations come last, so that their errors tell `shoal migrate` that nothing else is ignored. */
function ignoredTableClauses(statement: TableStatement): readonly IgnoredFeature[] {
  const options = optionsOf(statement);
  const all = options.flatMap((option) => ignoredOption(option) ?? []);
  if (statement.kind === 'create-table' && statement.deletesRowsOnCommit) {
    const what = 'ON COMMIT DELETE ROWS';
    all.push({ what, instead: 'rows stay after COMMIT', refusal: sqlErrors.syntaxOfShoalOnly(what) });
  }
  all.push(...options.flatMap((option) => ignoredLocation(option, statement.table.name.name) ?? []));
  // Each partition may repeat an option.
  return [...new Map(all.map((ignored) => [ignored.what, ignored])).values()];
}

function encryptionClause(value: string): IgnoredFeature {
  const refusal = /^y$/i.test(value) ? sqlErrors.cannotFindKeyInKeyring() : sqlErrors.invalidEncryptionOption();
  return { what: `ENCRYPTION='${value}'`, instead: 'data is stored unencrypted', refusal };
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
    return { what: 'ENGINE=BLACKHOLE', instead: 'every table stores its rows' };
  if (option.kind !== 'other' || option.name !== 'encryption') return undefined;
  const value = String(option.value ?? '');
  return /^n?$/i.test(value) ? undefined : encryptionClause(value);
}

function ignoredLocation(option: ddl.TableOption, table: string): IgnoredFeature | undefined {
  if (option.kind !== 'other' || option.value === undefined) return undefined;
  const value = String(option.value);
  switch (option.name) {
    case 'data_directory':
      return { what: 'DATA DIRECTORY', instead: DATA_DIRECTORY_MESSAGE, refusal: sqlErrors.unknownDataDirectory() };
    case 'index_directory':
      return { what: 'INDEX DIRECTORY', instead: DATA_DIRECTORY_MESSAGE, refusal: sqlErrors.illegalHa(table) };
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
