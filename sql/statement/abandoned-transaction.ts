/**
 * A client may not have noticed that its transaction has ended. Its further statements would then autocommit, so they
 * are refused until it shows that it has given the transaction up.
 */

const ROLLBACK_OR_BEGIN = /^\s*(ROLLBACK(\s+WORK)?|BEGIN(\s+WORK)?|START\s+TRANSACTION\b[\w\s,]*)[\s;]*$/i;
/** Longer statements are not matched, because the pattern can backtrack over white space. */
const MAX_LENGTH = 200;

export function abandonsTransaction(sql: string): boolean {
  return sql.length <= MAX_LENGTH && ROLLBACK_OR_BEGIN.test(sql);
}
