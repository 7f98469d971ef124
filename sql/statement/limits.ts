/** Limits that apply to any statement. */

/** MySQL treats longer timeouts as infinite. */
export const MAX_WAIT_MS = 2 ** 31 - 1;

/** The most rows that a vector index proposes for one search. If more are needed, the search is exact. */
export const MAX_VECTOR_CANDIDATES = 20_000;
