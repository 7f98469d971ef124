/** Chooses the parts of a binlog that an applier applies. Channels and partial restores each have their own rules. */

import type { Statement } from '../../../parser/index.ts';
import type { CatalogSnapshot } from '../../schema/catalog/catalog-snapshot.ts';
import type { StatementOrigin } from '../../session/replication/selection/selected-statement.ts';

export interface LoggedStatement {
  readonly statement: Statement;
  /** The text in UTF-8, to which the offsets in `statement` refer. */
  readonly text: Buffer;
  /** The default database, or the subject of a statement about a database. It is empty if there is none. */
  readonly database: string;
}

export type SourceSession = Pick<StatementOrigin, 'invoker' | 'sqlMode'>;

export interface StatementToApply {
  /** In UTF-8. */
  readonly text: Buffer;
  /** An SQL error in this statement does not stop the applier. */
  readonly mayFail?: boolean;
}

export interface ApplierFilter {
  /** Returns the local name of a source's database. The other methods are given local names. */
  rewriteDatabase(database: string): string;
  admitsRows(database: string, table: string): boolean;
  /** Statements with another default database are left out without being parsed. */
  admitsDatabase(database: string): boolean;
  /** Returns the statements to run in place of a logged one. Only the last of them commits the position. */
  statementsToApply(
    logged: LoggedStatement,
    schema: CatalogSnapshot,
    session: SourceSession,
  ): readonly StatementToApply[];
}

export const NO_FILTER: ApplierFilter = {
  rewriteDatabase: (database) => database,
  admitsRows: () => true,
  admitsDatabase: () => true,
  statementsToApply: (logged) => [logged],
};
