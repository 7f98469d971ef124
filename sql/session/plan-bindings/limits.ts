/** Limits of plan bindings. CREATE BINDING fails with error 1105 beyond them. */

export const MAX_GLOBAL_BINDINGS = 1_000;
export const MAX_SESSION_BINDINGS = 100;

/** The maximum length of a hinted statement. It also bounds the depth of the ASTs to which hints are copied. */
export const MAX_BINDING_BYTES = 32 * 1024;
