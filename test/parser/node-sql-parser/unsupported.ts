/**
 * Thrown when the adapter does not fully understand node-sql-parser's AST. The adapter then returns no AST for the
 * statement.
 */
export class UnsupportedTree extends Error {
  override readonly name = 'UnsupportedTree';
}
