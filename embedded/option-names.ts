/** JavaScript callers have no type checking, and an option that is ignored because of a typo can cost them data. */

import type { ImportOptions } from '../importer/api.ts';

/** Every option of a method. As an object, the compiler checks that it is complete. */
export type OptionNames<Options> = Readonly<Record<keyof Options, true>>;

/** @internal */
export const IMPORT_OPTIONS: OptionNames<ImportOptions> = {
  table: true,
  database: true,
  append: true,
  primaryKey: true,
  types: true,
  format: true,
  encoding: true,
  separator: true,
  quote: true,
  header: true,
  skip: true,
  skipFirst: true,
  skipLast: true,
  null: true,
  nullOutOfRange: true,
  dateOrder: true,
  decimal: true,
  keepSpaces: true,
  allowShortRows: true,
  sheet: true,
  records: true,
  dryRun: true,
  signal: true,
  onProgress: true,
};

/** Throws TypeError for an option that `known` does not have. @internal */
export function checkOptionNames<Options extends object>(options: Options, known: OptionNames<Options>): void {
  const unknown = Object.keys(options).find((name) => !Object.hasOwn(known, name));
  if (unknown !== undefined)
    throw new TypeError(`unknown option '${unknown}': the options are ${Object.keys(known).join(', ')}`);
}
