/**
 * The session in which an applier changes data. Each of its commits also writes the channel's position, and fails if
 * the channel has been stopped or taken over.
 */

import { type Key, type KeyRange, type KvPair, prefixRange } from '../../../base/index.ts';
import { sqlErrors } from '../../../engine/index.ts';
import type { Transaction } from '../../../tikv-lite/index.ts';
import { SourceDuplicateError } from '../../execution/dml/replay-plan.ts';
import { decodeRecord } from '../../metadata/json-records.ts';
import { firstPage } from '../../metadata/range-scans.ts';
import { putBinlogMetadata } from '../../schema/catalog/binlog-records.ts';
import { progressAt, progressKey, putProgress } from '../../schema/catalog/replica-progress.ts';
import type { ClientSession } from '../../session/dispatch/client-session.ts';
import { NO_CLIENT, resultOf } from '../../session/dispatch/internal-session.ts';
import type { SqlSessionFactory } from '../../session/dispatch/session-factory.ts';
import { INTERNAL_CONNECTION_ID } from '../../session/monitoring/process-list.ts';
import { preparedXaKeyPrefix, preparedXaKeyRange } from '../../session/replication/channels/channel-records.ts';
import type { Session } from '../../session/state/session.ts';
import { requireVariable } from '../../session/variables/variable-definition.ts';
import type { BatchedTransaction } from '../../statement/binlog-metadata.ts';
import { REPLAY_SETTINGS } from '../../statement/compatibility.ts';
import type { ReplayedRows } from '../../statement/event-decoder.ts';
import type { AppliedPosition, ReplicaProgress } from '../../statement/replica-progress.ts';
import type { StreamDecoder } from '../../statement/source-stream.ts';

/** Overrides the global defaults that could refuse or change what the source has committed. */
const SESSION_SETTINGS_SQL = `SET transaction_isolation = 'READ-COMMITTED', transaction_read_only = 0, autocommit = 1,
  foreign_key_checks = 1, sql_require_primary_key = 0, sql_generate_invisible_primary_key = 0, ${REPLAY_SETTINGS}`;
const EXEC_MODES = ['replica_exec_mode', 'slave_exec_mode'].map((name) => requireVariable(name));
/** The number of stored events of an XA transaction that are applied in one statement. */
const XA_EVENTS_PER_PAGE = 32;
/** The key of a stored event ends with its number, and then with its time zone if it has one. */
const EVENT_NUMBER_DIGITS = 16;

interface StoredXaEvent {
  readonly bytes: Uint8Array;
  readonly timeZone: string | undefined;
}

export interface ApplierSessionOptions {
  readonly sessions: SqlSessionFactory;
  /** The name under which the position and prepared XA transactions are stored. */
  readonly channel: string;
  /**
   * A restore ignores foreign keys, because Shoal's binlog has all cascaded changes and earlier versions did not flag
   * them all. It also ignores replica_exec_mode.
   */
  readonly isRestore: boolean;
  readonly input: { readonly decoder: Pick<StreamDecoder, 'server'> };
}

export class ApplierSession {
  readonly client: ClientSession;
  readonly session: Session;
  readonly #channel: string;
  readonly #isRestore: boolean;
  readonly #decoder: Pick<StreamDecoder, 'server'>;
  /** The event that is being applied, for error messages. */
  event: ReplayedRows | undefined;
  /** The session has applied rows with replica_exec_mode = IDEMPOTENT, which passes over missing and duplicate rows. */
  hasIgnoredConflicts = false;
  #storedXaEventCount = 0;

  private constructor(client: ClientSession, { channel, isRestore, input }: ApplierSessionOptions) {
    this.client = client;
    this.session = client.session;
    this.#channel = channel;
    this.#isRestore = isRestore;
    this.#decoder = input.decoder;
  }

  /** `invoker` is the account that CURRENT_USER stands for. The session has all privileges in any case. */
  static async open(options: ApplierSessionOptions, invoker?: string): Promise<ApplierSession> {
    const client = options.sessions.openInternal(INTERNAL_CONNECTION_ID, NO_CLIENT, invoker);
    try {
      await resultOf(client, SESSION_SETTINGS_SQL);
    } catch (error) {
      await client.close();
      throw error;
    }
    return new ApplierSession(client, options);
  }

  async begin(): Promise<Transaction> {
    const { transaction } = this.session;
    if (!transaction.inTransaction) await transaction.start({ snapshot: false });
    return transaction.transactionForLocking();
  }

  /** Applies events as one statement. `onEvent` is called before each. */
  async replay(
    events: readonly ReplayedRows[],
    onEvent?: (index: number, transaction: Transaction) => void,
  ): Promise<void> {
    if (events.length === 0) return;
    const { server, state, statements } = this.session;
    const isIdempotent = !this.#isRestore && EXEC_MODES.some((mode) => server.globals.get(mode) === 'IDEMPOTENT');
    this.hasIgnoredConflicts ||= isIdempotent;
    state.startDiagnostics();
    statements.begin();
    try {
      await statements.applyRowEvents(events, {
        ignoresForeignKeys: this.#isRestore,
        isIdempotent,
        isFromShoal: this.#decoder.server.product === 'shoal',
        onEvent: (index, transaction) => {
          this.event = events[index];
          onEvent?.(index, transaction);
        },
      });
    } catch (error) {
      if (!(error instanceof SourceDuplicateError)) throw error;
      await this.#suspendKey(error);
      return this.replay(events, onEvent);
    }
    this.event = undefined;
  }

  /**
   * The table is copied for this, so the transaction must end. If it has earlier changes, a restore commits them, and a
   * channel gets a deadlock, after which it reads the transaction again.
   */
  async #suspendKey({ tableId, indexId }: SourceDuplicateError): Promise<void> {
    const { transaction, planner } = this.session;
    const { isDirty } = transaction;
    await (isDirty && this.#isRestore ? transaction.commit() : transaction.rollback());
    await planner.catalog.outdated.migrations?.migrate(tableId, indexId);
    if (isDirty && !this.#isRestore) throw sqlErrors.lockDeadlock();
    await this.begin();
  }

  /** Commits the changes of the `logged` source transactions with the new position. Throws 1317 if it is fenced. */
  async commit(
    before: ReplicaProgress,
    position: AppliedPosition,
    logged: readonly BatchedTransaction[],
  ): Promise<ReplicaProgress> {
    const { state, transaction: control } = this.session;
    const transaction = await this.begin();
    const key = progressKey(this.#channel);
    const options = {
      forUpdateTs: await control.freshTs(),
      waitTimeoutMs: control.lockWaitTimeoutMs,
      returnValues: true,
    };
    const value = (await transaction.lockKeys([key], options)).values.get(key);
    const stored = value && decodeRecord<ReplicaProgress>(value);
    if (stored?.epoch !== before.epoch || stored.version !== before.version) throw sqlErrors.queryInterrupted();
    const progress = progressAt(position, before.epoch, transaction);
    putProgress(transaction, this.#channel, progress);
    const [first, ...following] = logged;
    if (first !== undefined && state.changeNotes !== undefined) {
      const { gtid, serverId } = first;
      putBinlogMetadata(transaction, 0, {
        kind: 'transaction',
        gtid,
        serverId,
        ...(following.length > 0 && { following }),
      });
    }
    await control.commit();
    return progress;
  }

  async rollback(): Promise<void> {
    await this.session.transaction.rollback();
  }

  #xaPrefix(xid: string): Key {
    return `${preparedXaKeyPrefix(this.#channel)}${xid}\0` as Key;
  }

  /** Records that an XA transaction exists. An earlier one of the same id, whose end was skipped, is forgotten. */
  async beginPreparedXa(xid: string): Promise<void> {
    await this.takePreparedXaEvents(xid, async () => undefined);
    await this.storePreparedXaEvent(xid, new Uint8Array(0));
  }

  /** Stores an event of an XA transaction until that ends. */
  async storePreparedXaEvent(xid: string, event: Uint8Array, timeZone = ''): Promise<void> {
    const key =
      `${this.#xaPrefix(xid)}${String(this.#storedXaEventCount++).padStart(EVENT_NUMBER_DIGITS, '0')}${timeZone}` as Key;
    (await this.begin()).put(key, Buffer.concat([Buffer.of(1), event]));
  }

  /** Deletes the stored events of an XA transaction, and passes them to `apply` in order. Returns whether it existed. */
  async takePreparedXaEvents(
    xid: string,
    apply: (events: readonly StoredXaEvent[]) => Promise<void>,
  ): Promise<boolean> {
    const transaction = await this.begin();
    const zoneAt = this.#xaPrefix(xid).length + EVENT_NUMBER_DIGITS;
    let isKnown = false;
    for await (const page of scanPreparedXaPages(transaction, prefixRange(this.#xaPrefix(xid)))) {
      isKnown = true;
      const events = page.map(({ key, value }) => ({
        bytes: value.subarray(1),
        timeZone: key.slice(zoneAt) || undefined,
      }));
      await apply(events.filter(({ bytes }) => bytes.length > 0));
      for (const { key } of page) transaction.delete(key);
    }
    return isKnown;
  }

  async close(): Promise<void> {
    await this.client.close();
  }
}

/** Deletes the stored events of a channel's XA transactions, and returns the ids of these transactions. */
export async function discardPreparedXa(transaction: Transaction, channel: string): Promise<readonly string[]> {
  const xidAt = preparedXaKeyPrefix(channel).length;
  const xids = new Set<string>();
  for await (const page of scanPreparedXaPages(transaction, preparedXaKeyRange(channel))) {
    for (const { key } of page) {
      xids.add(key.slice(xidAt, key.indexOf('\0', xidAt)));
      transaction.delete(key);
    }
  }
  return [...xids];
}

/** Each page has a scan of its own, so the caller may write in between. */
async function* scanPreparedXaPages(
  transaction: Transaction,
  range: KeyRange,
): AsyncGenerator<readonly KvPair[], void> {
  for (let { start } = range; ;) {
    const scanner = transaction.scan({ ...range, start }, { limit: XA_EVENTS_PER_PAGE });
    const page = await firstPage(scanner, XA_EVENTS_PER_PAGE);
    const last = page.at(-1);
    if (last === undefined) return;
    yield page;
    start = `${last.key}\0` as Key;
  }
}
