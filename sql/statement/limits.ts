/** Limits that apply to any statement. */

/** MySQL treats longer timeouts as infinite. */
export const MAX_WAIT_MS = 2 ** 31 - 1;
