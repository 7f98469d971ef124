/**
 * Chooses the collation of a comparison or string function whose arguments have different collations (MySQL manual,
 * "Collation Coercibility in Expressions").
 *
 * Explicit collations take precedence over those of columns, and those over literals. At equal coercibility, the binary
 * character set wins, then the Unicode superset, then the `_bin` collation. Any other mix is illegal.
 */

import { defined } from '../../base/index.ts';
import { COMPLETE_CHARSETS, findCollation, UNICODE_CHARSETS } from '../charset/collations.ts';
import type { SqlError } from '../errors/sql-error.ts';
import { sqlErrors } from '../errors/sql-errors.ts';
import { isBitString } from '../types/field-type.ts';
import type { CollationDerivation, ResolveOptions } from './definition.ts';
import type { Coercibility, Expression } from './expression.ts';
import { isTextual } from './functions/type-groups.ts';
import { binaryCollation, binaryCollationOf } from './result-types.ts';

/** The collation of JSON values that are used as strings. */
export const jsonCollation = defined(findCollation('utf8mb4_bin'), 'utf8mb4_bin exists');

const COERCIBILITY_NAMES = ['EXPLICIT', 'NONE', 'IMPLICIT', 'SYSCONST', 'COERCIBLE', 'NUMERIC', 'IGNORABLE'] as const;

export function coercibilityOf(expression: Expression): Coercibility {
  if (expression.type.class === 'null') return 6;
  if (expression.type.class === 'json') return 2;
  const natural = isCharacterString(expression) ? (expression.kind === 'column' ? 2 : 4) : 5;
  return expression.coercibility ?? natural;
}

function isCharacterString({ type }: Expression): boolean {
  return isTextual(type.class) || isBitString(type);
}

function derivationOf(expression: Expression, options: ResolveOptions): CollationDerivation {
  if (expression.type.class === 'json') return { collation: jsonCollation, coercibility: 2 };
  return {
    collation: isCharacterString(expression) ? expression.type.collation : options.collationConnection,
    coercibility: coercibilityOf(expression),
  };
}

/** Returns whether the character set `whole` can represent every string of `part`. */
function isCharsetSuperset(whole: string, part: string): boolean {
  if (part === 'ascii') return true;
  if (!UNICODE_CHARSETS.has(whole)) return false;
  return !UNICODE_CHARSETS.has(part) || (whole !== 'utf8mb3' && part === 'utf8mb3') || whole === 'utf8mb4';
}

/** Returns the side whose collation wins, or undefined if the mix is illegal. */
function dominantCollation(left: CollationDerivation, right: CollationDerivation): CollationDerivation | undefined {
  const one = left.collation;
  const two = right.collation;
  if (one.charset === 'binary') return left.coercibility <= right.coercibility ? left : right;
  if (two.charset === 'binary') return right.coercibility <= left.coercibility ? right : left;
  if (one.charset === two.charset) return dominantWithinCharset(left, right);
  if (left.coercibility !== right.coercibility) {
    const [strong, weak] = left.coercibility < right.coercibility ? [left, right] : [right, left];
    if (weak.coercibility >= 3 || isCharsetSuperset(strong.collation.charset, weak.collation.charset)) return strong;
    return isCharsetSuperset(weak.collation.charset, strong.collation.charset) ? weak : undefined;
  }
  if (isCharsetSuperset(one.charset, two.charset)) return left;
  if (isCharsetSuperset(two.charset, one.charset)) return right;
  return left.coercibility >= 3 ? left : undefined;
}

function dominantWithinCharset(left: CollationDerivation, right: CollationDerivation): CollationDerivation | undefined {
  if (left.coercibility !== right.coercibility) return left.coercibility < right.coercibility ? left : right;
  if (left.collation.id === right.collation.id) return left;
  if (left.coercibility === 0) return undefined;
  if (left.collation.name.endsWith('_bin')) return left;
  if (right.collation.name.endsWith('_bin')) return right;
  return { collation: binaryCollationOf(left.collation), coercibility: 1 };
}

/**
 * Returns the collation of a string operation. Throws error 1267, 1270 or 1271 for an illegal mix. With
 * `forComparison`, a mix without a winner (coercibility 1) is illegal too.
 */
export function aggregateCollations(
  args: readonly Expression[],
  operation: string,
  options: ResolveOptions,
  forComparison: boolean,
): CollationDerivation {
  if (args.every((arg) => coercibilityOf(arg) === 6)) {
    return args.length > 0 && !forComparison
      ? { collation: binaryCollation, coercibility: 6 }
      : { collation: options.collationConnection, coercibility: 4 };
  }
  const { strings } = options;
  const mixError = (): SqlError => illegalCollationMixError(args, operation, options);
  let result = dominantOf(args, (arg) => derivationOf(arg, options));
  if (result === undefined || result.coercibility === 1) {
    const isIllegal = result === undefined || forComparison;
    const fallback = dominantOf(args, (arg) => strings?.fallbackDerivation(arg) ?? derivationOf(arg, options));
    if (fallback !== undefined && fallback.coercibility !== 1) {
      if (isIllegal) strings?.tolerateMix(mixError(), fallback.collation);
      result = fallback;
    } else if (result === undefined || forComparison) throw mixError();
  }
  const { charset } = result.collation;
  if (strings?.isEnabled === true && !COMPLETE_CHARSETS.has(charset)) {
    // Only the collations of other character sets than Unicode take a missing character for a question mark.
    const compares = forComparison || operation === 'greatest' || operation === 'least';
    const isTolerated = !compares || UNICODE_CHARSETS.has(charset);
    for (const arg of args)
      if (arg.type.collation.charset !== charset)
        strings.requireEncodable(arg, result.collation, mixError, isTolerated);
  }
  return result.coercibility >= 5 ? { collation: options.collationConnection, coercibility: 4 } : result;
}

/** Returns undefined for an illegal mix. */
function dominantOf(
  args: readonly Expression[],
  derive: (arg: Expression) => CollationDerivation,
): CollationDerivation | undefined {
  let result: CollationDerivation | undefined;
  for (const arg of args) {
    if (arg.type.class === 'null') continue;
    result = result === undefined ? derive(arg) : dominantCollation(result, derive(arg));
    if (result === undefined) break;
  }
  return result;
}

function illegalCollationMixError(args: readonly Expression[], operation: string, options: ResolveOptions): SqlError {
  const parts = args.map((arg): readonly [string, string] => {
    const { collation, coercibility } = derivationOf(arg, options);
    const name = coercibility === 5 ? 'latin1_swedish_ci' : collation.name;
    return [arg.type.class === 'null' ? 'binary' : name, COERCIBILITY_NAMES[coercibility]];
  });
  if (parts.length === 2) return sqlErrors.cantAggregate2Collations(parts[0]!, parts[1]!, operation);
  if (parts.length === 3) return sqlErrors.cantAggregate3Collations(parts[0]!, parts[1]!, parts[2]!, operation);
  return sqlErrors.cantAggregateNCollations(operation);
}
