/**
 * Assertions. They stay enabled in production, because a broken invariant must stop the store before the damage
 * spreads.
 */

export class AssertionError extends Error {
  override readonly name = 'AssertionError';
}

/**
 * Throws AssertionError if `condition` is false. Use it for invariants only, never for user input. On a hot path, pass
 * a message that contains values as a function, so that it is not built on every call.
 */
export function assert(condition: boolean, message: string | (() => string)): asserts condition {
  if (!condition) throw new AssertionError(typeof message === 'string' ? message : message());
}

/** The default branch of a switch over a discriminated union. */
export function assertNever(value: never): never {
  throw new AssertionError(`unexpected variant: ${JSON.stringify(value)}`);
}

/** Returns a value that an invariant guarantees to be defined. Throws AssertionError otherwise. */
export function defined<T>(value: T | undefined | null, message: string): T {
  if (value === undefined || value === null) throw new AssertionError(message);
  return value;
}

/** A resource was used after it was closed. Work that has been abandoned, such as a prefetch, may end in this way. */
export class ClosedError extends AssertionError {}

export function assertOpen(isOpen: boolean, message: string): void {
  if (!isOpen) throw new ClosedError(message);
}
