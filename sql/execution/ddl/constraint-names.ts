/** Generates names for unnamed constraints: table_ibfk_1 for foreign keys and table_chk_1 for checks. */

import { compareStrings } from '../../../base/index.ts';
import type { CheckInfo, ForeignKeyInfo, TableInfo } from '../../../engine/index.ts';

const FOREIGN_KEY_NAME_INFIX = '_ibfk_';
const CHECK_NAME_INFIX = '_chk_';

/** Continues after the largest number in use. Numbers of constraints dropped in the same statement are not reused. */
export class ConstraintNames {
  readonly #prefix: string;
  #lastSuffixNumber: number;

  private constructor(prefix: string, existing: readonly { readonly name: string }[]) {
    this.#prefix = prefix;
    this.#lastSuffixNumber = existing.reduce((last, { name }) => Math.max(last, numericSuffixOf(prefix, name) ?? 0), 0);
  }

  static forForeignKeys(table: string, existing: readonly ForeignKeyInfo[]): ConstraintNames {
    return new ConstraintNames(table + FOREIGN_KEY_NAME_INFIX, existing);
  }

  static forChecks(table: string, existing: readonly CheckInfo[]): ConstraintNames {
    return new ConstraintNames(table + CHECK_NAME_INFIX, existing);
  }

  next(): string {
    return `${this.#prefix}${++this.#lastSuffixNumber}`;
  }
}

function numericSuffixOf(prefix: string, name: string): number | undefined {
  if (!name.toLowerCase().startsWith(prefix.toLowerCase())) return undefined;
  const digits = name.slice(prefix.length);
  return /^[1-9]\d*$/.test(digits) ? Number(digits) : undefined;
}

/** Renames a table, and the constraints whose names were generated from its old name. */
export function renamedTable(table: TableInfo, to: string): TableInfo {
  const renamed = (name: string, infix: string): string => {
    const number = numericSuffixOf(table.name + infix, name);
    return number === undefined ? name : `${to}${infix}${number}`;
  };
  return {
    ...table,
    name: to,
    foreignKeys: table.foreignKeys.map((key) => ({ ...key, name: renamed(key.name, FOREIGN_KEY_NAME_INFIX) })),
    checks: table.checks.map((check) => ({ ...check, name: renamed(check.name, CHECK_NAME_INFIX) })),
  };
}

/** Constraints in the order in which MySQL shows them. */
export function sortedByName<T extends { readonly name: string }>(constraints: readonly T[]): readonly T[] {
  return constraints.toSorted((left, right) => compareStrings(left.name.toLowerCase(), right.name.toLowerCase()));
}
