/** Assertions stay on in production: a broken invariant must stop the store before it spreads. */

export class AssertionError extends Error {
  override readonly name = 'AssertionError';
}

/**
 * Throws AssertionError when `condition` is false. For invariants only, never for user input. On a hot path a message with
 * figures is a function, or it would be put together at each call.
 */
export function assert(condition: boolean, message: string | (() => string)): asserts condition {
  if (!condition) throw new AssertionError(typeof message === 'string' ? message : message());
}

/** The default branch of a switch over a discriminated union. */
export function assertNever(value: never): never {
  throw new AssertionError(`unexpected variant: ${JSON.stringify(value)}`);
}

/** Unwraps a value that an invariant says is there. */
export function defined<T>(value: T | undefined | null, message: string): T {
  if (value === undefined || value === null) throw new AssertionError(message);
  return value;
}
