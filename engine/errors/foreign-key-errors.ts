/** MySQL's errors about foreign keys. They are part of `sqlErrors`. */

import { clip, error, generalError } from './sql-error.ts';

export const foreignKeyErrors = {
  cannotAddForeign: () => generalError(1215, 'Cannot add foreign key constraint'),
  noReferencedRow: () => error(1216, '23000', 'Cannot add or update a child row: a foreign key constraint fails'),
  rowIsReferenced: () => error(1217, '23000', 'Cannot delete or update a parent row: a foreign key constraint fails'),
  wrongFkDef: (name: string, reason: string) =>
    error(1239, '42000', `Incorrect foreign key definition for '${name}': ${reason}`),
  rowIsReferenced2: (detail: string) =>
    error(1451, '23000', `Cannot delete or update a parent row: a foreign key constraint fails${clip(detail, 192)}`),
  noReferencedRow2: (detail: string) =>
    error(1452, '23000', `Cannot add or update a child row: a foreign key constraint fails${clip(detail, 192)}`),
  dropIndexFk: (index: string) =>
    generalError(1553, `Cannot drop index '${index}': needed in a foreign key constraint`),
  truncateIllegalFk: (detail: string) =>
    error(1701, '42000', `Cannot truncate a table referenced in a foreign key constraint (${clip(detail, 192)})`),
  fkNoIndexParent: (constraint: string, table: string) =>
    generalError(
      1822,
      `Failed to add the foreign key constraint. Missing index for constraint '${constraint}' in the referenced table '${table}'`,
    ),
  fkCannotOpenParent: (table: string) => generalError(1824, `Failed to open the referenced table '${table}'`),
  fkDupName: (name: string) => generalError(1826, `Duplicate foreign key constraint name '${name}'`),
  fkColumnCannotDrop: (column: string, constraint: string) =>
    generalError(1828, `Cannot drop column '${column}': needed in a foreign key constraint '${constraint}'`),
  fkColumnCannotDropChild: (column: string, constraint: string, table: string) =>
    generalError(
      1829,
      `Cannot drop column '${column}': needed in a foreign key constraint '${constraint}' of table '${table}'`,
    ),
  fkColumnNotNull: (column: string, constraint: string) =>
    generalError(
      1830,
      `Column '${column}' cannot be NOT NULL: needed in a foreign key constraint '${constraint}' SET NULL`,
    ),
  fkDepthExceeded: (depth: number) =>
    generalError(3008, `Foreign key cascade delete/update exceeds max depth of ${depth}.`),
  fkCannotDropParent: (table: string, constraint: string, child: string) =>
    generalError(
      3730,
      `Cannot drop table '${table}' referenced by a foreign key constraint '${constraint}' on table '${child}'.`,
    ),
  fkNoColumnParent: (column: string, constraint: string, table: string) =>
    generalError(
      3734,
      `Failed to add the foreign key constraint. Missing column '${column}' for constraint '${constraint}' in the referenced table '${table}'`,
    ),
};
