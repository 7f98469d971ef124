/**
 * The properties ("traits") of built-in functions, such as volatility, that the optimizer, DDL and the query workers
 * depend on. Every `FunctionDefinition` must refer to one of the trait sets in this file, so a new function does not
 * compile until its traits are declared.
 */

export interface FunctionTraits {
  /**
   * - 'immutable': the result depends only on the arguments. A call with constant arguments is folded.
   * - 'stable': the result is the same for equal arguments within one execution of a statement.
   * - 'volatile': the result may differ from call to call. The optimizer never moves, merges or folds such a call.
   */
  readonly volatility: 'immutable' | 'stable' | 'volatile';
  /** Every call is observable, so a subquery that contains one runs again for each outer row. */
  readonly hasSideEffects: boolean;
  /** The call suspends its statement, which then runs again from the start. */
  readonly waits: boolean;
  /** A 'gateway' function needs the server's state, so a query that calls it does not move to a helper process. */
  readonly runsOn: 'anywhere' | 'gateway';
  /** Whether generated columns, CHECK constraints and functional indexes may call it, or only column defaults. */
  readonly inTableDefinitions: 'allowed' | 'defaults only' | 'refused';
  /** How long a call with short arguments can run: until regexp_time_limit for a 'pattern', or without a bound. */
  readonly duration: 'short' | 'pattern' | 'unbounded';
}

export const IMMUTABLE: FunctionTraits = {
  volatility: 'immutable',
  hasSideEffects: false,
  waits: false,
  runsOn: 'anywhere',
  inTableDefinitions: 'allowed',
  duration: 'short',
};

/** Matches a regular expression. */
export const MATCHES_PATTERN: FunctionTraits = { ...IMMUTABLE, duration: 'pattern' };

/** Also depends on system variables, such as time_zone or block_encryption_mode. */
export const DEPENDS_ON_SETTINGS: FunctionTraits = { ...IMMUTABLE, volatility: 'stable' };

/** Returns a property of the session or of the statement, such as USER() or NOW(). */
export const STABLE: FunctionTraits = { ...DEPENDS_ON_SETTINGS, inTableDefinitions: 'defaults only' };

/** Reads the clock at each call. */
export const VOLATILE: FunctionTraits = { ...STABLE, volatility: 'volatile' };

/** Produces a new random or unique value at each call. */
export const GENERATES_VALUES: FunctionTraits = { ...VOLATILE, hasSideEffects: true };

/** Reads session state that the running statement can change, such as a user variable. */
export const READS_SESSION: FunctionTraits = { ...VOLATILE, inTableDefinitions: 'refused' };

export const WRITES_SESSION: FunctionTraits = { ...READS_SESSION, hasSideEffects: true };

/** Waits for time, a lock or other state of the server. */
export const BLOCKING_TRAITS: FunctionTraits = { ...WRITES_SESSION, waits: true, runsOn: 'gateway' };
