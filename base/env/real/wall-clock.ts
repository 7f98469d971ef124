/**
 * A wall clock with microsecond resolution. The system clock has only milliseconds, but follows clock adjustments and
 * keeps running while the machine sleeps. The monotonic clock does neither, so it is used only to interpolate within a
 * millisecond. `knownOriginMs` is the exact time at which it showed zero. Without it, the first readings are up to a
 * millisecond early.
 */
export function wallClock(nowMs: () => number, monotonicMs: () => number, knownOriginMs?: number): () => number {
  let originMs = knownOriginMs ?? nowMs() - monotonicMs();
  return () => {
    const wall = nowMs();
    const monotonic = monotonicMs();
    const precise = originMs + monotonic;
    // The system clock may have ticked between the two readings, which is no adjustment.
    if (precise >= wall && (precise < wall + 1 || precise < nowMs() + 1)) return Math.floor(precise * 1000);
    originMs = wall - monotonic;
    return wall * 1000;
  };
}

/** Returns a deadline for a library that compares it with `new Date()`, whatever clock the caller has been given. */
export function systemDeadline(timeoutMs: number): number {
  const now = new Date();
  return now.getTime() + timeoutMs;
}
