/** The statements whose results may differ between Shoal and MySQL. Their errors and column names are still compared. */

export interface Exception {
  /** Matches the statement on one line, without comments, and with `?` in place of each string. */
  readonly pattern: RegExp;
  /** What may differ: all rows, only their order, or only the values of the named columns. */
  readonly ignores: 'rows' | 'order' | readonly string[];
}

export const EXCEPTIONS: readonly Exception[] = [
  // WordPress sorts the terms of several posts by name. A term of two posts is a tie, and the name is not selected.
  { pattern: /^SELECT DISTINCT t\.term_id, tr\.object_id FROM wp_terms .* ORDER BY t\.name ASC$/, ignores: 'order' },
  // These describe the server, or depend on its clock.
  { pattern: /^SELECT (VERSION\(\)|@@server_id)/i, ignores: 'rows' },
  { pattern: /^SHOW (ENGINES|(\/\*!\d+ GLOBAL\*\/ |GLOBAL )?(VARIABLES|STATUS))\b/, ignores: 'rows' },
  {
    pattern: /^SELECT IF\(GET_LOCK\(\?,\d+\),UNIX_TIMESTAMP\(SYSDATE\(6\)\),NULL\) AS acquired$/,
    ignores: ['acquired'],
  },
  // Estimates and access methods are each optimizer's own. Percona's tools rely on `key` and `key_len`, which must agree.
  { pattern: /^EXPLAIN SELECT /, ignores: ['type', 'rows', 'filtered', 'Extra'] },
  // Each server refreshes its estimate in the background, at a time of its own.
  { pattern: /^SHOW INDEX FROM `\w+`$/, ignores: ['Cardinality'] },
  // MediaWiki picks a job at a random offset. Without ORDER BY, the index that a server uses decides which one that is.
  { pattern: /^SELECT job_id,\S+ FROM `job` WHERE job_cmd = \? AND job_token = \? LIMIT \d+,1$/, ignores: 'rows' },
  // MediaWiki's search index uses MyISAM, which counts two rows when a row replaces an equal one. InnoDB counts one.
  { pattern: /^REPLACE INTO `searchindex` /, ignores: ['affected rows'] },
  // MySQL reports a cached AUTO_INCREMENT value, or NULL for a table that has had no rows.
  { pattern: /^SELECT `TABLE_NAME`, `ENGINE`, `AUTO_INCREMENT`, .*`TABLES` WHERE /, ignores: ['AUTO_INCREMENT'] },
  // The first columns of all indexes are ties, and their position is not selected.
  { pattern: /^SELECT `INDEX_NAME`, .*`STATISTICS` WHERE .* ORDER BY `SEQ_IN_INDEX`$/, ignores: 'order' },
];
