/**
 * The state of GTID_NEXT, with which a transaction from another server keeps its original GTID. A transaction whose
 * GTID has been executed is skipped. The client must set the variable again after each transaction.
 */

import { automaticGtidTag, isTaggedSource, parseGtid, sqlErrors } from '../../../engine/index.ts';
import type { Transaction } from '../../../tikv-lite/index.ts';
import { requireVariable } from '../variables/variable-definition.ts';
import { lockGtid, unlockGtid } from './gtid-lock.ts';
import type { SessionWith } from './session.ts';

type GtidSession = SessionWith<'gtidClaims' | 'logSettings' | 'userLocks'>;

const GTID_MODE = requireVariable('gtid_mode');

/** `known` means that the GTID was already executed, and `spent` that its transaction has ended. */
type State = 'automatic' | 'owned' | 'known' | 'spent';

export class GtidNext {
  /** True while a statement that is not one ordinary transaction runs under a lock on the GTID, instead of claiming it. */
  isLocked = false;
  #state: State = 'automatic';
  #gtid = '';
  /** A transaction of this session has written the claim of the GTID. */
  #isClaimed = false;
  /** The GTID whose lock the session has held since it set the variable. */
  #lockedGtid: string | undefined;
  readonly #session: GtidSession;

  constructor(session: GtidSession) {
    this.#session = session;
  }

  /** Whether GTID_NEXT names a GTID, so that statements need special handling. */
  get isExplicit(): boolean {
    return this.#state !== 'automatic';
  }

  /** The GTID that the next commit gets. */
  get ownedGtid(): string | undefined {
    return this.#state === 'owned' ? this.#gtid : undefined;
  }

  /** Whether statements that make changes should run, instead of being skipped. Throws error 1837. */
  get shouldApplyChanges(): boolean {
    if (this.#state === 'spent') throw sqlErrors.gtidNextIsUndefined(this.#gtid);
    return this.#state !== 'known';
  }

  /** Sets the variable and returns its normalized value. Throws errors 1766, 1774, 1782, 1790 and 6038. */
  set(text: string): string {
    const session = this.#session;
    if (session.transaction.inTransaction && !session.xa.isPrepared)
      throw sqlErrors.notSettableInTransaction('gtid_next');
    if (this.#state === 'owned') {
      this.#state = 'spent';
      throw sqlErrors.cannotSetGtidNextWhileOwning(this.#gtid);
    }
    const name = text.trim().toUpperCase();
    if (name === 'ANONYMOUS' && session.server.globals.get(GTID_MODE) === 'ON') {
      throw sqlErrors.cannotSetGtidNextToAnonymous();
    }
    if (name === 'AUTOMATIC' || name === 'ANONYMOUS') {
      this.#state = 'automatic';
      return name;
    }
    const tag = automaticGtidTag(text);
    if (tag !== undefined) {
      checkTagAllowed(session);
      this.#state = 'automatic';
      return `AUTOMATIC:${tag}`;
    }
    const parsed = parseGtid(text);
    if (parsed === undefined) throw sqlErrors.malformedGtid(text);
    const { source, number } = parsed;
    if (isTaggedSource(source)) checkTagAllowed(session);
    const gtid = `${source}:${number}`;
    this.#gtid = gtid;
    this.#state = 'owned';
    this.#isClaimed = false;
    return gtid;
  }

  /** As in MySQL, waits while another session owns the GTID that was just set. It is skipped if that session commits it. */
  async acquire(): Promise<void> {
    try {
      await this.unlockIfEnded();
      if (this.#state !== 'owned' || (await this.skipIfExecuted())) return;
      await lockGtid(this.#session, this.#gtid);
      this.#lockedGtid = this.#gtid;
      await this.skipIfExecuted();
    } catch (error) {
      this.end();
      throw error;
    } finally {
      await this.unlockIfEnded();
    }
  }

  /** Releases the lock of `acquire` if the session no longer owns that GTID. */
  async unlockIfEnded(): Promise<void> {
    const gtid = this.#lockedGtid;
    if (gtid === undefined || gtid === this.ownedGtid) return;
    this.#lockedGtid = undefined;
    await unlockGtid(this.#session, gtid);
  }

  /** Gives up the GTID if another transaction has committed it, and returns whether it did so. */
  async skipIfExecuted(): Promise<boolean> {
    if (this.#state !== 'owned' || !(await this.#session.server.gtidClaims.isExecuted(this.#gtid))) return false;
    this.#state = 'known';
    return true;
  }

  /**
   * Claims the GTID in a transaction that is about to commit. Resolves to false if it must be rolled back instead. That can
   * happen despite the lock, which replication channels and the gateways of earlier versions do not take.
   */
  claimIn(transaction: Transaction): Promise<boolean> | undefined {
    const session = this.#session;
    if (this.#state !== 'owned' || this.isLocked) return undefined;
    return session.server.gtidClaims
      .claim(transaction, this.#gtid, session.transaction.lockWaitTimeoutMs)
      .then((isClaimed) => {
        this.#isClaimed = isClaimed;
        if (isClaimed) return true;
        this.#state = 'known';
        const message = `The changes were rolled back, because another session has committed GTID ${this.#gtid}`;
        session.state.warn({ level: 'Warning', errno: 1105, message });
        return false;
      });
  }

  /** Records that the transaction has committed. */
  async noteExecuted(): Promise<void> {
    if (this.#state === 'owned')
      await this.#session.server.gtidClaims.noteExecuted(this.#gtid, { isClaimed: this.#isClaimed });
  }

  /** Marks the transaction as ended, whether or not it committed. */
  end(): void {
    if (this.isExplicit) this.#state = 'spent';
  }

  /** The caller releases the session's locks. */
  reset(): void {
    this.#lockedGtid = undefined;
    this.#state = 'automatic';
  }
}

function checkTagAllowed({ access }: Pick<SessionWith<never>, 'access'>): void {
  if (!access.hasGlobalPrivilege('TRANSACTION_GTID_TAG')) throw sqlErrors.gtidTagDenied();
}
