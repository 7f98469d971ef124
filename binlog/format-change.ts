/**
 * Continues a binlog whose files have an event format that this release no longer writes. It is the part of the migration
 * 'binlog-format' that runs in each binlog node.
 *
 * The old events stay as they are, and the first commit that they lack begins a new file. Usually that is the migration's
 * own commit. If the earlier release had not written all of its commits, those get the current format.
 *
 * The nodes of a cluster may have stopped at different positions, and none can write the old events that another has. They
 * therefore agree on one position through the store, the furthest that is proposed in time. The nodes that are elsewhere
 * copy the files (`take-over.ts`).
 */

import { chain, keyOf, pause, type Timers, type Ts, type ValueOrPromise } from '../base/index.ts';
import {
  binlogSettingsKey,
  decodeBinlogSettings,
  decodeRecord,
  encodeRecord,
  hasRetiredEventFormat,
  inTransaction,
} from '../sql/index.ts';
import type { Storage } from '../tikv-lite/index.ts';
import type { BinlogCoordinates, LogFiles } from './files/log-files.ts';
import { HistoryLostError } from './history-lost.ts';
import type { PeerBinlogNodes } from './take-over.ts';
import type { LogEntry, TranslatedTransaction } from './translate/log-entry.ts';

/** How long a node that lacks old events waits for a node that has more of them. */
const PROPOSAL_WAIT_MS = 15_000;
const POLL_MS = 250;

type Position = Pick<BinlogCoordinates, 'file' | 'position'>;

/** Where the old events of a log end. */
interface Proposal extends Position {
  readonly isFinal: boolean;
}

export interface FormatChangeOptions {
  readonly storage: Storage;
  readonly timers: Timers;
  readonly files: LogFiles;
  readonly others?: PeerBinlogNodes | undefined;
  isClosed(): boolean;
}

function comparePositions(left: Position, right: Position): number {
  return left.file - right.file || left.position - right.position;
}

export class FormatChange {
  readonly #options: FormatChangeOptions;
  /** The number of coming entries that the earlier release has already written. */
  #writtenCount: number;

  constructor(options: FormatChangeOptions) {
    this.#options = options;
    this.#writtenCount = options.files.writtenAhead;
  }

  /** Whether the next commit was made under a retired event format. */
  get isDue(): boolean {
    return hasRetiredEventFormat(this.#options.files.settings);
  }

  /** Returns what has to be written of such a commit. Rejects with HistoryLostError if the files must be copied instead. */
  async apply(translated: ValueOrPromise<TranslatedTransaction>, commitTs: Ts): Promise<TranslatedTransaction> {
    const translation = await translated;
    if (translation.settings?.wasMigrated === true) {
      if (!this.#options.files.hasLeftRetiredFormat) await this.#agreeOnEnd({ isComplete: true });
      return { ...translation, rotates: true };
    }
    return { ...translation, entries: [], later: this.#unwrittenEntries(translation, commitTs) };
  }

  async *#unwrittenEntries({ entries, later }: TranslatedTransaction, commitTs: Ts): AsyncGenerator<LogEntry> {
    const { files } = this.#options;
    for (const part of [entries, later ?? []]) {
      for await (const entry of part) {
        if (this.#writtenCount > 0) {
          this.#writtenCount--;
          entry.close();
          continue;
        }
        if (!files.hasLeftRetiredFormat) {
          await this.#agreeOnEnd({ isComplete: false });
          await files.leaveRetiredFormat(commitTs);
        }
        yield entry;
      }
    }
  }

  /** Resolves if the old events end where the files do. `isComplete` means that no node can have more of them. */
  async #agreeOnEnd({ isComplete }: { readonly isComplete: boolean }): Promise<void> {
    const { storage, timers, files, others, isClosed } = this.#options;
    const { file, position } = files.endCoordinates;
    const own = { file, position };
    if ((await others?.areExpected()) !== true) return void (await this.#update(() => ({ ...own, isFinal: true })));
    const reason = 'the commits there have an event format that this release does not write';
    const settings = await chain(storage.getLatest(binlogSettingsKey), (value) => value && decodeBinlogSettings(value));
    // An earlier release has raised the format itself, so a node has got past all old events.
    if (settings?.wasMigrated !== true) throw new HistoryLostError(files.resumeAfter, files.start, reason);
    for (let waitedMs = 0; !isClosed(); waitedMs += POLL_MS) {
      const isFinal = isComplete || waitedMs >= PROPOSAL_WAIT_MS;
      const agreed = await this.#update((best) =>
        best !== undefined && (best.isFinal || comparePositions(best, own) > 0) ? best : { ...own, isFinal },
      );
      const order = comparePositions(own, agreed);
      if (order !== 0)
        throw new HistoryLostError(files.resumeAfter, files.start, reason, { hasOtherEvents: order > 0 });
      if (agreed.isFinal) return;
      await pause(timers, POLL_MS);
    }
    throw new Error('the binlog was closed');
  }

  #update(change: (stored: Proposal | undefined) => Proposal): Promise<Proposal> {
    const { storage, files } = this.#options;
    const key = keyOf(`mshoal:binlog:retired-events:${files.name}:${files.start.after}`);
    return inTransaction(storage, async (transaction) => {
      const value = await transaction.get(key);
      const proposal = change(value && decodeRecord<Proposal>(value));
      const encoded = encodeRecord(proposal);
      if (value === undefined || Buffer.compare(value, encoded) !== 0) transaction.put(key, encoded);
      return proposal;
    });
  }
}
