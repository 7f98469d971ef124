/** MySQL's errors for CREATE TABLE and ALTER TABLE, ordered by error number. They are part of `sqlErrors`. */

import { generalError, SqlError } from './sql-error.ts';

export const ddlErrors = {
  unknownEngineError: () => generalError(1030, "Got error -1 - 'Unknown error -1' from storage engine"),
  illegalHa: (table: string) => generalError(1031, `Table storage engine for '${table}' doesn't have this option`),
  /** The error that MySQL raises for syntax that only Shoal, TiDB or MariaDB accepts. */
  syntaxOfShoalOnly: (near: string) =>
    new SqlError(
      1064,
      '42000',
      `You have an error in your SQL syntax; check the manual that corresponds to your MySQL server version for the right syntax to use near '${near}'`,
    ),
  tooBigRecord: (maxBytes: number, prefixBytes: number) =>
    new SqlError(
      1118,
      '42000',
      `Row size too large (> ${maxBytes}). Changing some columns to TEXT or BLOB ${prefixBytes > 0 ? 'or using ROW_FORMAT=DYNAMIC or ROW_FORMAT=COMPRESSED ' : ''}may help. In current row format, BLOB prefix of ${prefixBytes} bytes is stored inline.`,
    ),
  tableCantHandleBlob: () => new SqlError(1163, '42000', "The used table type doesn't support BLOB/TEXT columns"),
  usingOtherEngine: (engine: string, table: string) =>
    generalError(1266, `Using storage engine ${engine} for table '${table}'`),
  noDefaultForViewField: (database: string, view: string) =>
    generalError(1423, `Field of view '${database}.${view}' underlying table doesn't have a default value`),
  /** A warning with the number of MySQL's "option ignored". */
  hasNoEffect: (what: string, instead: string) =>
    generalError(1618, `<${what}> option ignored, it has no effect: ${instead}`),
  /** Has the number and the beginning of MySQL's "not supported yet". */
  notHonored: (what: string, instead: string) =>
    new SqlError(1235, '42000', `This version of MySQL doesn't yet support '${what}': ${instead}`),
  invalidEncryptionOption: () => generalError(3184, 'Invalid encryption option.'),
  notLoadedFromDump: (what: string, reason: string) =>
    generalError(1618, `${what} was not loaded from the dump: ${reason}`),
  generatedColumnFunctionIsNotAllowed: (column: string) =>
    generalError(3102, `Expression of generated column '${column}' contains a disallowed function.`),
  wrongFkOptionForGeneratedColumn: (clause: string) =>
    generalError(3104, `Cannot define foreign key with ${clause} clause on a generated column.`),
  unknownDataDirectory: () => generalError(3121, 'The DATA DIRECTORY location must be in a known directory.'),
  cannotFindKeyInKeyring: () =>
    generalError(
      3185,
      "Can't find master key from keyring, please check in the server log if a keyring is loaded and initialized successfully.",
    ),
  tablespaceMissing: (name: string) => generalError(3510, `Tablespace ${name} doesn't exist.`),
  fkCannotChangeEngine: () =>
    generalError(
      3776,
      "Cannot change table's storage engine because the table participates in a foreign key constraint.",
    ),
  fkCannotUseVirtualColumn: (constraint: string, column: string) =>
    generalError(3733, `Foreign key '${constraint}' uses virtual column '${column}' which is not supported.`),
  functionalIndexTruncated: (index: string, row: number) =>
    new SqlError(3751, '01000', `Data truncated for functional index '${index}' at row ${row}`),
  functionalIndexOutOfRange: (index: string, row: number) =>
    new SqlError(3752, '22003', `Value is out of range for functional index '${index}' at row ${row}`),
  functionalIndexOnJsonOrGeometry: () =>
    new SqlError(
      3753,
      '42000',
      'Cannot create a functional index on a function that returns a JSON or GEOMETRY value.',
    ),
  functionalIndexRefAutoIncrement: (index: string) =>
    generalError(3754, `Functional index '${index}' cannot refer to an auto-increment column.`),
  functionalIndexPrimaryKey: () => generalError(3756, 'The primary key cannot be a functional index'),
  functionalIndexOnLob: () =>
    generalError(
      3757,
      'Cannot create a functional index on an expression that returns a BLOB or TEXT. Please consider using CAST.',
    ),
  functionalIndexFunctionIsNotAllowed: (index: string) =>
    generalError(3758, `Expression of functional index '${index}' contains a disallowed function.`),
  fulltextFunctionalIndex: () => generalError(3759, 'Fulltext functional index is not supported.'),
  spatialFunctionalIndex: () => generalError(3760, 'Spatial functional index is not supported.'),
  functionalIndexOnField: () =>
    generalError(3762, 'Functional index on a column is not supported. Consider using a regular index instead.'),
  generatedColumnNamedFunctionIsNotAllowed: (column: string, name: string) =>
    generalError(3763, `Expression of generated column '${column}' contains a disallowed function: ${name}.`),
  generatedColumnRowValue: (column: string) =>
    generalError(3764, `Expression of generated column '${column}' cannot refer to a row value.`),
  dependentByDefaultGeneratedValue: (column: string, table: string) =>
    generalError(
      3766,
      `Column '${column}' of table '${table}' has a default value expression dependency and cannot be dropped or renamed.`,
    ),
  defaultValGeneratedNonPrior: (column: string) =>
    generalError(
      3767,
      `Default value expression of column '${column}' cannot refer to a column defined after it if that column is a generated column or has an expression as default value.`,
    ),
  forbidSchemaChange: (...schemas: readonly [old: string, next: string]) =>
    generalError(1450, `Changing schema from ${schemas.map((name) => `'${name}'`).join(' to ')} is not allowed.`),
  defaultValGeneratedRefAutoInc: (column: string) =>
    generalError(3768, `Default value expression of column '${column}' cannot refer to an auto-increment column.`),
  defaultValGeneratedFunctionIsNotAllowed: (column: string) =>
    generalError(3769, `Default value expression of column '${column}' contains a disallowed function.`),
  defaultValGeneratedRowValue: (column: string) =>
    generalError(3771, `Default value expression of column '${column}' cannot refer to a row value.`),
  defaultValGeneratedVariables: (column: string) =>
    generalError(3772, `Default value expression of column '${column}' cannot refer user or system variables.`),
  fkIncompatibleColumns: (child: string, parent: string, constraint: string) =>
    generalError(
      3780,
      `Referencing column '${child}' and referenced column '${parent}' in foreign key constraint '${constraint}' are incompatible.`,
    ),
  functionalIndexRowValueIsNotAllowed: (index: string) =>
    generalError(3800, `Expression of functional index '${index}' cannot refer to a row value.`),
  nonBooleanExprForCheckConstraint: (name: string) =>
    generalError(3812, `An expression of non-boolean type specified to a check constraint '${name}'.`),
  checkConstraintFunctionIsNotAllowed: (name: string) =>
    generalError(3815, `An expression of a check constraint '${name}' contains disallowed function.`),
  checkConstraintVariables: (name: string) =>
    generalError(3816, `An expression of a check constraint '${name}' cannot refer to a user or system variable.`),
  checkConstraintRowValue: (name: string) =>
    generalError(3817, `Check constraint '${name}' cannot refer to a row value.`),
  checkConstraintRefersAutoIncrementColumn: (name: string) =>
    generalError(3818, `Check constraint '${name}' cannot refer to an auto-increment column.`),
  checkConstraintClauseUsingFkReferActionColumn: (column: string, check: string, constraint: string) =>
    generalError(
      3823,
      `Column '${column}' cannot be used in a check constraint '${check}': needed in a foreign key constraint '${constraint}' referential action.`,
    ),
  dependentByFunctionalIndex: (column: string) =>
    generalError(3837, `Column '${column}' has a functional index dependency and cannot be dropped or renamed.`),
  functionalIndexInvalidJson: (index: string) =>
    generalError(3903, `Invalid JSON value for CAST for functional index '${index}'.`),
  functionalIndexJsonOutOfRange: (index: string) =>
    generalError(3904, `Out of range JSON value for CAST for functional index '${index}'.`),
  functionalIndexTooLong: (index: string) =>
    new SqlError(3907, '22001', `Data too long for functional index '${index}'.`),
  notScalarInIndex: (index: string) =>
    generalError(3908, `Cannot store an array or an object in a scalar key part of the index '${index}'.`),
  multipleConstraintsWithSameName: (name: string, clause: string) =>
    generalError(
      3939,
      `Table has multiple constraints with the name '${name}'. Please use constraint specific '${clause}' clause.`,
    ),
  tableWithoutVisibleColumn: () => generalError(4028, 'A table must have at least one visible column.'),
  schemaReadOnly: (database: string) => generalError(3989, `Schema '${database}' is in read only mode.`),
  gipkColumnExists: () =>
    generalError(4108, "Failed to generate invisible primary key. Column 'my_row_id' already exists."),
  gipkAutoIncrementExists: () =>
    generalError(4109, 'Failed to generate invisible primary key. Auto-increment column already exists.'),
  gipkColumnAlterNotAllowed: () =>
    generalError(4110, "Altering generated invisible primary key column 'my_row_id' is not allowed."),
  dropPkColumnToDropGipk: () =>
    generalError(4111, 'Please drop primary key column to be able to drop generated invisible primary key.'),
} as const;
