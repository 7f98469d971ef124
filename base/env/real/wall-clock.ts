/**
 * A wall clock with microsecond resolution. The system clock has only milliseconds, but follows clock adjustments and
 * keeps running while the machine sleeps. The monotonic clock does neither, so it is used only to interpolate within a
 * millisecond.
 */
export function wallClock(nowMs: () => number, monotonicMs: () => number): () => number {
  let originMs = nowMs() - monotonicMs();
  return () => {
    const wall = nowMs();
    const monotonic = monotonicMs();
    const precise = originMs + monotonic;
    if (precise >= wall && precise < wall + 1) return Math.floor(precise * 1000);
    originMs = wall - monotonic;
    return wall * 1000;
  };
}
