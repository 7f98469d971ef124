/**
 * GTID_NEXT: a transaction of another server comes under the name that it has there. One that the log has already is passed
 * over; after each the client says what the next one is.
 */

import { GtidSet, sqlErrors } from '../../engine/index.ts';
import { requireVariable } from '../variables/variable-definition.ts';
import type { ServerContext } from './server-context.ts';

const GTID_MODE = requireVariable('gtid_mode');

/** `spent`: its transaction is over. */
type State = 'automatic' | 'owned' | 'known' | 'spent';

interface GtidSession {
  readonly server: Pick<ServerContext, 'binlog' | 'globals' | 'recentGtids'>;
  readonly transaction: { readonly inTransaction: boolean };
  readonly xa: { readonly isPrepared: boolean };
}

export class GtidNext {
  #state: State = 'automatic';
  #gtid = '';

  /** Statements do not go their usual way. */
  get isGiven(): boolean {
    return this.#state !== 'automatic';
  }

  /** The GTID that the next commit has. */
  get owned(): string | undefined {
    return this.#state === 'owned' ? this.#gtid : undefined;
  }

  /** Whether statements that change something run. Throws 1837. */
  get admitsChanges(): boolean {
    if (this.#state === 'spent') throw sqlErrors.gtidNextIsUndefined(this.#gtid);
    return this.#state !== 'known';
  }

  /** Answers what the variable says from now on. Throws 1766, 1774, 1782 and 1790. */
  set(text: string, session: GtidSession): string {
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
    const [, source = '', number = ''] = /^([0-9a-f-]{36})\s*:\s*(\d+)$/i.exec(text.trim()) ?? [];
    const gtid = `${source.toLowerCase()}:${number}`;
    if (number === '' || BigInt(number) === 0n || GtidSet.parse(gtid) === undefined)
      throw sqlErrors.malformedGtid(text);
    const isKnown = session.server.recentGtids.has(gtid) || hasLogged(session, source.toLowerCase(), BigInt(number));
    this.#gtid = gtid;
    this.#state = isKnown ? 'known' : 'owned';
    return gtid;
  }

  /** The transaction is over, committed or not. */
  end(): void {
    if (this.isGiven) this.#state = 'spent';
  }

  reset(): void {
    this.#state = 'automatic';
  }
}

function hasLogged({ server }: GtidSession, source: string, number: bigint): boolean {
  return server.binlog?.written.executed.has(source, number) === true;
}
