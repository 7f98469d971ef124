/** The XA transaction that is attached to a session. */

import { type SqlError, sqlErrors } from '../../../engine/index.ts';
import type { Statement } from '../../../parser/index.ts';
import { containsNode } from '../../planning/binder/ast-walk.ts';
import type { StatementTraits } from '../../statement/traits.ts';
import type { TransactionControl } from './transaction-control.ts';
import type { XaBranch, XaTransactions } from './xa-transactions.ts';

export class XaState {
  /** Undefined outside an XA transaction, and after XA PREPARE has detached it. */
  branch: XaBranch | undefined;
  readonly #branches: XaTransactions;
  readonly #transaction: TransactionControl;

  constructor(branches: XaTransactions, transaction: TransactionControl) {
    this.#branches = branches;
    this.#transaction = transaction;
  }

  get isPrepared(): boolean {
    return this.branch?.phase === 'prepared';
  }

  /** Returns error 1399, which names the current state. */
  wrongStateError(): SqlError {
    return sqlErrors.xaerRmfail(this.branch === undefined ? 'NON-EXISTING' : this.branch.phase.toUpperCase());
  }

  /** Whether an error, such as a deadlock, has rolled back the work of the XA transaction. */
  get isRolledBack(): boolean {
    const phase = this.branch?.phase;
    return phase === 'rollback only' || ((phase === 'active' || phase === 'idle') && !this.#transaction.isExplicit);
  }

  /** Separates the XA transaction from the session, so that any session can end it if it is prepared. */
  detach(): void {
    if (this.branch !== undefined) this.branch.isAttached = false;
    this.branch = undefined;
  }

  /** Called when the session ends or is reset. The caller rolls back a transaction that is not prepared. */
  onSessionEnd(): Promise<void> | undefined {
    const { branch } = this;
    this.detach();
    if (branch === undefined || branch.phase === 'preparing' || branch.phase === 'prepared') return undefined;
    return this.#branches.releaseXid(branch);
  }

  /**
   * Throws 1399 for a statement that would end the XA transaction, and for one that uses tables after XA END. Throws
   * 1614 for one that uses tables after a rollback, because it would run outside the transaction.
   */
  check(statement: Statement, traits: StatementTraits): void {
    if (this.branch === undefined || statement.kind === 'xa') return;
    if (traits.commitsImplicitly || traits.endsTransaction) throw this.wrongStateError();
    const { isRolledBack } = this;
    if (this.branch.phase === 'active' && !isRolledBack) return;
    if (traits.logged === 'rows' || (statement.kind === 'query' && referencesTable(statement)))
      throw isRolledBack ? sqlErrors.xaRbdeadlock() : this.wrongStateError();
  }
}

function referencesTable(statement: Statement): boolean {
  return containsNode(statement, ({ kind }) => kind === 'table');
}
