/** Resolves collation_connection to the collation of literals. */

import { defined } from '../../base/index.ts';
import { type Collation, defaultCollation, findCollation } from '../../engine/index.ts';

/**
 * The collation under SET NAMES binary. Functions return strings with it, which the binder converts to the bytes that
 * MySQL would return. No column has this collation.
 */
export const setNamesBinaryCollation: Collation = {
  ...defined(findCollation('utf8mb4_bin'), 'utf8mb4_bin exists'),
  name: 'binary',
};

export function literalCollation(name: string): Collation {
  return name === 'binary' ? setNamesBinaryCollation : (findCollation(name) ?? defaultCollation);
}
