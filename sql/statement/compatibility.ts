/**
 * What happens to a statement that Shoal parses but cannot honor completely. It is refused if the missing part could
 * change a result, an access or a retention, and raises a warning otherwise. `shoal_strict_compatibility` also refuses
 * what only MySQL could not run. Callers report before they change anything. See docs/reference/compatibility.md.
 */

import { type Datum, type SqlError, type SqlWarning, sqlErrors } from '../../engine/index.ts';

export const STRICT_COMPATIBILITY = 'shoal_strict_compatibility';
/** Makes a session replay statements that have already been committed or checked, as mysqlbinlog's output does. */
export const REPLAY_SETTINGS = `pseudo_replica_mode = ON, ${STRICT_COMPATIBILITY} = OFF`;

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

export function isReplaying(host: CompatibilityHost): boolean {
  return host.variable('pseudo_replica_mode').value === 1 || host.variable('pseudo_slave_mode').value === 1;
}

export function refusalOf({ what, instead, refusal }: IgnoredFeature): SqlError {
  return refusal ?? sqlErrors.notHonored(what, instead);
}

/** Refusing a replayed statement would only stop a replica or a restore, so it runs with a warning. */
export function refuseUnlessReplayed(host: CompatibilityHost, ignored: IgnoredFeature): void {
  if (!isReplaying(host)) throw refusalOf(ignored);
  warnOfIgnored(host, ignored);
}

/** For what cannot change a result, an access or a retention, or what MySQL ignores too. */
export function warnOfIgnored(host: CompatibilityHost, { what, instead }: IgnoredFeature): void {
  const { errno, message } = sqlErrors.hasNoEffect(what, instead);
  host.warn({ level: 'Warning', errno, message });
}

/** `refusal` is the error with which MySQL 8.0 refuses the statement, and with which a replica would stop. */
export function reportUnreplicable(host: CompatibilityHost, refusal: SqlError): void {
  if (isStrictlyCompatible(host)) throw refusal;
  warnOfUnreplicable(host, refusal);
}

/**
 * Like `reportUnreplicable`, for what only MySQL 8.4 or 9 refuses. It is not reported if Shoal announces 8.0, or if no
 * replica receives the statement from this session.
 */
export function reportUnreplicableOnNewer(host: CompatibilityHost, refusalOfNewer: () => SqlError | undefined): void {
  if (String(host.variable('version').value).startsWith('8.0.') || host.variable('sql_log_bin').value === 0) return;
  const refusal = refusalOfNewer();
  if (refusal !== undefined) reportUnreplicable(host, refusal);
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
