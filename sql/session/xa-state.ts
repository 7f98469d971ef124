/** The XA transaction that is attached to a session. */

import { type SqlError, sqlErrors } from '../../engine/index.ts';
import type { Statement } from '../../parser/index.ts';
import { containsNode } from '../binder/ast-walk.ts';
import type { StatementTraits } from '../statement/traits.ts';
import type { Branch, PreparedXaTransactions } from './prepared-xa-transactions.ts';
import type { TransactionControl } from './transaction-control.ts';

export class XaState {
  /** Undefined outside an XA transaction, and after XA PREPARE has detached it. */
  branch: Branch | undefined;
  readonly #branches: PreparedXaTransactions;
  readonly #transaction: TransactionControl;

  constructor(branches: PreparedXaTransactions, transaction: TransactionControl) {
    this.#branches = branches;
    this.#transaction = transaction;
  }

  get isPrepared(): boolean {
    return this.branch?.phase === 'prepared';
  }

  /** Returns error 1399, which names the current state. */
  wrongState(): SqlError {
    return sqlErrors.xaerRmfail(this.branch === undefined ? 'NON-EXISTING' : this.branch.phase.toUpperCase());
  }

  /** Hands the prepared transaction over to the server, so that any session can end it. */
  detach({ xid }: Branch): void {
    this.branch = undefined;
    this.#branches.add({ xid, transaction: this.#transaction.handOver() });
  }

  /** Called when the session ends or is reset. A transaction that is not detached is rolled back by the caller. */
  leave({ canDetach }: { readonly canDetach: boolean }): void {
    const { branch } = this;
    if (branch === undefined) return;
    if (this.isPrepared && canDetach) {
      this.detach(branch);
      return;
    }
    this.branch = undefined;
    this.#branches.forget(branch.xid);
  }

  /** Throws 1399 for a statement that would end the XA transaction, and for one that uses tables after XA END. */
  check(statement: Statement, traits: StatementTraits): void {
    if (this.branch === undefined || statement.kind === 'xa') return;
    if (traits.commitsImplicitly || traits.endsTransaction) throw this.wrongState();
    if (this.branch.phase !== 'idle') return;
    if (traits.logged === 'rows' || (statement.kind === 'query' && namesTable(statement))) throw this.wrongState();
  }
}

function namesTable(statement: Statement): boolean {
  return containsNode(statement, ({ kind }) => kind === 'table');
}
