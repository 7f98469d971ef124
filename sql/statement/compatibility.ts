/**
 * What happens to a statement that Shoal accepts but cannot honor completely: it raises a warning, or it is refused where
 * `shoal_strict_compatibility` is ON. Callers report before they change anything. See docs/reference/compatibility.md.
 */

import { type Datum, type SqlError, type SqlWarning, sqlErrors } from '../../engine/index.ts';

export const STRICT_COMPATIBILITY = 'shoal_strict_compatibility';

/** The part of a statement or session that reports go to. */
export interface CompatibilityHost {
  variable(name: string): { readonly value: Datum };
  warn(warning: SqlWarning): void;
}

/** A clause or setting that has no effect. */
export interface IgnoredFeature {
  /** As the user wrote it, for example `ENCRYPTION='Y'`. */
  readonly what: string;
  /** What Shoal does instead. */
  readonly instead: string;
  /** The error of MySQL 8.0, where MySQL refuses the statement too. The default is 1235. */
  readonly refusal?: SqlError | undefined;
}

export function isStrictlyCompatible(host: CompatibilityHost): boolean {
  return host.variable(STRICT_COMPATIBILITY).value === 1;
}

export function reportIgnored(host: CompatibilityHost, ignored: IgnoredFeature): void {
  if (isStrictlyCompatible(host)) throw ignored.refusal ?? sqlErrors.notSupportedYet(ignored.what);
  warnOfIgnored(host, ignored);
}

/** For the few clauses that are never refused, because MySQL itself may ignore them. */
export function warnOfIgnored(host: CompatibilityHost, { what, instead }: IgnoredFeature): void {
  const { errno, message } = sqlErrors.hasNoEffect(what, instead);
  host.warn({ level: 'Warning', errno, message });
}

/** `refusal` is the error with which MySQL 8.0 refuses the statement, and with which a replica would stop. */
export function reportUnreplicable(host: CompatibilityHost, refusal: SqlError): void {
  if (isStrictlyCompatible(host)) throw refusal;
  warnOfUnreplicable(host, refusal);
}

export function warnOfUnreplicable(host: CompatibilityHost, cause: SqlError): void {
  const { errno, message } = sqlErrors.replicasCannotFollow(cause);
  host.warn({ level: 'Warning', errno, message });
}

/** Reports a statement that MySQL refuses with `refusal`, and that Shoal runs because existing programs may rely on it. */
export function reportTolerated(host: CompatibilityHost, refusal: SqlError, instead: string): void {
  if (isStrictlyCompatible(host)) throw refusal;
  host.warn({ level: 'Warning', errno: refusal.errno, message: `${refusal.message}; ${instead}` });
}
