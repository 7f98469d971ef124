/** The union type of all statements, and the AST of the statements that contain another one (EXPLAIN and BATCH). */

import type {
  ColumnReference,
  Delete,
  Expression,
  Insert,
  LoadData,
  QueryExpression,
  SourceSpan,
  Update,
} from './ast.ts';
import type * as ddl from './ast-ddl.ts';
import type { UtilityStatement } from './ast-utility.ts';

export type Statement =
  | QueryExpression
  | Insert
  | Update
  | Delete
  | LoadData
  | ddl.FlashbackToTimestamp
  | DdlStatement
  | UtilityStatement
  | ExplainStatement
  | BatchStatement
  | CommentStatement;

export type DdlStatement =
  | ddl.AlterDatabase
  | ddl.AlterProgram
  | ddl.AlterTable
  | ddl.CreateDatabase
  | ddl.CreateIndex
  | ddl.CreateProgram
  | ddl.CreateTable
  | ddl.CreateTableLike
  | ddl.CreateView
  | ddl.DropDatabase
  | ddl.DropIndex
  | ddl.DropProgram
  | ddl.DropTable
  | ddl.DropView
  | ddl.FlashbackDatabase
  | ddl.FlashbackTable
  | ddl.RenameTable
  | ddl.SequenceStatement
  | ddl.TruncateTable;

/** EXPLAIN, DESCRIBE and DESC of a statement; EXPLAIN t is a DescribeTable. */
export interface ExplainStatement extends SourceSpan {
  readonly kind: 'explain';
  readonly analyze: boolean;
  /**
   * The format in lower case ('traditional', 'json', 'tree', 'brief', 'row', 'dot' …), or undefined for the session's
   * default.
   */
  readonly format: string | undefined;
  readonly into: string | undefined;
  readonly target:
    | { readonly kind: 'statement'; readonly statement: Statement }
    | { readonly kind: 'connection'; readonly id: Expression };
}

/** BATCH [ON column] LIMIT n [DRY RUN [QUERY]] dml (TiDB). */
export interface BatchStatement extends SourceSpan {
  readonly kind: 'batch';
  readonly column: ColumnReference | undefined;
  /** An integer literal, a `?` placeholder or a local variable. */
  readonly size: Expression;
  readonly dryRun: 'statements' | 'query' | undefined;
  readonly statement: Insert | Update | Delete;
  /** The delimiters of versioned comments within `statement`, which need not be balanced, and the skipped comments. */
  readonly commentMarkers: readonly SourceSpan[];
}

/** A statement of only comments, which clients send as a ping. */
export interface CommentStatement extends SourceSpan {
  readonly kind: 'comment';
}
