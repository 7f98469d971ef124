/** Limits that apply to any statement. */

/** MySQL takes longer timeouts for none at all. */
export const MAX_WAIT_MS = 2 ** 31 - 1;
