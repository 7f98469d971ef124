/** The limits of the parser. Exceeding one raises a SqlError instead of overflowing the stack. */

/**
 * The maximum nesting of parentheses, subqueries, CASE, function calls and joins (error 1436). It uses half of the
 * default stack.
 */
export const MAX_NESTING = 250;

/** The maximum number of tables in one FROM clause (error 1116). MySQL allows 61. */
export const MAX_JOINED_TABLES = 512;
/** A chain of joins is a left-deep tree, and so many of them take the stack of one level of nesting. */
export const JOINS_PER_LEVEL = 3;

/** The maximum number of set operations on one level, which form a left-deep tree (error 1436). */
export const MAX_SET_OPERATIONS = 500;
/**
 * After this many set operations, further UNIONs of one kind form groups of this size, each of which counts once
 * (`unions.ts`).
 */
export const UNION_GROUP_SIZE = 64;

/**
 * MAX_IF_CHAIN limits IF nested in the last argument of IF, at about MySQL's stack limit (error 1436). Chains longer
 * than MAX_NESTED_IFS become a CASE.
 */
export const MAX_IF_CHAIN = 1_850;
export const MAX_NESTED_IFS = 50;

/**
 * The maximum height of an expression tree (error 1436), which long chains like `a + b + c …` reach without nesting.
 * Recursive tree walkers may rely on it.
 */
export const MAX_TREE_HEIGHT = 1_000;

/** The maximum number of grouping sets of one GROUP BY, which is that of a CUBE of ten expressions (error 1235). */
export const MAX_GROUPING_SETS = 1_024;
