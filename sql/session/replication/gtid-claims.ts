/**
 * Records the GTIDs that were committed under GTID_NEXT, so that each is applied once on whichever gateway it is sent
 * to. A transaction claims its GTID by locking and writing a key for it. The keys are regularly folded into one GTID set,
 * whose size follows the number of gaps, like that of gtid_executed.
 */

import { defined, type Key, keyOf, prefixRange, reportIfBug } from '../../../base/index.ts';
import { GtidSet, parseGtid } from '../../../engine/index.ts';
import type { Reader, Storage, Transaction } from '../../../tikv-lite/index.ts';
import { inTransaction } from '../../metadata/metadata-transaction.ts';
import { scanAll } from '../../metadata/range-scans.ts';
import { binlogStartKey } from '../../schema/catalog/binlog-records.ts';
import type { BinaryLog } from '../../statement/binary-log.ts';
import { GTID_CLAIMS_PER_FOLD } from './limits.ts';

const CLAIM_PREFIX = 'mshoal:gtid:claim:';
const FOLDED_KEY = keyOf('mshoal:gtid:folded');

function claimKey(gtid: string): Key {
  return keyOf(CLAIM_PREFIX + gtid);
}

function gtidSetOf(texts: readonly (string | Uint8Array | undefined)[]): GtidSet {
  const parts = texts.map((text) => Buffer.from(text ?? '').toString()).filter((text) => text !== '');
  return defined(GtidSet.parse(parts.join()), 'the stored GTIDs are well-formed');
}

async function readClaims(reader: Reader): Promise<{ readonly keys: readonly Key[]; readonly all: GtidSet }> {
  const claims = await scanAll(reader, prefixRange(keyOf(CLAIM_PREFIX)));
  const all = gtidSetOf([await reader.get(FOLDED_KEY), ...claims.map(({ value }) => value)]);
  return { keys: claims.map(({ key }) => key), all };
}

export class GtidClaims {
  readonly #storage: Storage;
  readonly #binlog: BinaryLog | undefined;
  /** The start record of the binlog whose status was last read. A RESET MASTER on any gateway changes it. */
  #binlogStart: string | undefined;
  #claimCount = 0;

  constructor(storage: Storage, binlog: BinaryLog | undefined) {
    this.#storage = storage;
    this.#binlog = binlog;
  }

  async isExecuted(gtid: string): Promise<boolean> {
    const { source, number } = defined(parseGtid(gtid), 'the GTID is well-formed');
    const values = await this.#storage
      .snapshot(await this.#storage.currentTs())
      .batchGet([claimKey(gtid), FOLDED_KEY, binlogStartKey]);
    if (values.has(claimKey(gtid)) || gtidSetOf([values.get(FOLDED_KEY)]).has(source, number)) return true;
    if (this.#binlog?.written.executed.has(source, number) !== true) return false;
    const start = Buffer.from(values.get(binlogStartKey) ?? []).toString();
    if (start === this.#binlogStart) return true;
    const { executed } = await this.#binlog.status();
    this.#binlogStart = start;
    return executed.has(source, number);
  }

  /** Adds the claim to a pessimistic transaction. Returns false if another one has committed the GTID. */
  async claim(transaction: Transaction, gtid: string, waitTimeoutMs: number): Promise<boolean> {
    const forUpdateTs = await this.#storage.currentTs();
    await transaction.lockKeys([claimKey(gtid)], { forUpdateTs, waitTimeoutMs, returnValues: true });
    if (await this.isExecuted(gtid)) return false;
    transaction.put(claimKey(gtid), Buffer.from(gtid));
    return true;
  }

  /** Call it after a GTID has been committed. It stores the claim unless the transaction has done so. */
  async noteExecuted(gtid: string, { isClaimed }: { readonly isClaimed: boolean }): Promise<void> {
    // A failure must not fail the committed statement. The binlog has the GTID too, and the next fold takes more keys.
    if (!isClaimed)
      await inTransaction(this.#storage, (transaction) => transaction.put(claimKey(gtid), Buffer.from(gtid))).catch(
        reportIfBug,
      );
    if (this.#claimCount++ % GTID_CLAIMS_PER_FOLD === 0) await this.#fold((all) => all).catch(reportIfBug);
  }

  async all(): Promise<GtidSet> {
    const { all } = await readClaims(this.#storage.snapshot(await this.#storage.currentTs()));
    return all;
  }

  clear(): Promise<void> {
    return this.#fold(() => GtidSet.empty);
  }

  #fold(keep: (all: GtidSet) => GtidSet): Promise<void> {
    return inTransaction(this.#storage, async (transaction) => {
      const { keys, all } = await readClaims(transaction);
      for (const key of keys) transaction.delete(key);
      const kept = keep(all);
      if (!kept.isEmpty) transaction.put(FOLDED_KEY, Buffer.from(kept.toString()));
      else if (!all.isEmpty) transaction.delete(FOLDED_KEY);
    });
  }
}
