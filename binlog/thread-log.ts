/** The binlog of a single server, as its SQL threads use it. The store's thread serves it. */

import {
  PeriodicTask,
  type Remote,
  recoverWith,
  reportIfBug,
  type ThreadLink,
  type Timers,
  type Ts,
  withResolvers,
} from '../base/index.ts';
import { GtidSet } from '../engine/index.ts';
import type { BinaryLog, DumpClient, DumpRequest, LogFile, LogStatus, ShowBinlogEventsRow } from '../sql/index.ts';
import { BatchingClient } from './serve/batching-client.ts';
import { wrapDumpClient } from './serve/mariadb-client.ts';
import { EMPTY_STATUS } from './serve/served-log.ts';

const [LOG_SERVICE, READER_SERVICE] = ['binlog', 'binlog reader'];
const LISTED_EVENTS_PER_MESSAGE = 100;
/** Statements that show the position ask for it. This interval is for those that do not wait. */
const WRITTEN_REFRESH_MS = 1000;

type SentStatus = Omit<LogStatus, 'executed' | 'purged'> & Readonly<Record<'executed' | 'purged', Uint8Array>>;
type SentRequest = Omit<DumpRequest, 'gtids' | 'filterStatement' | 'isMariaDb'> & {
  readonly gtids: Uint8Array | undefined;
};
type EventsFrom = Parameters<BinaryLog['events']>[0];

/** The asking thread numbers its dumps and its listings. */
interface LogService extends Pick<BinaryLog, 'files' | 'purge'> {
  written(): SentStatus;
  status(at: Ts | undefined, log: string | undefined): Promise<SentStatus>;
  /** Returns the next lines of a listing, or none at its end. */
  list(reader: number, from: EventsFrom): Promise<readonly ShowBinlogEventsRow[]>;
  dump(reader: number, request: SentRequest): Promise<void>;
  end(reader: number): void;
}

interface ReaderService {
  /** Resolves when the client can take more. */
  send(reader: number, events: readonly Uint8Array[]): Promise<void>;
}

function sent({ file, position, executed, purged }: LogStatus): SentStatus {
  return { file, position, executed: executed.toBytes(), purged: purged.toBytes() };
}

function received({ file, position, executed, purged }: SentStatus): LogStatus {
  return { file, position, executed: GtidSet.fromBytes(executed), purged: GtidSet.fromBytes(purged) };
}

/** Returns the function to call when the thread has ended. */
export function serveBinlog(link: ThreadLink, log: BinaryLog): () => void {
  const readers = link.remote<ReaderService>(READER_SERVICE);
  const listings = new Map<number, AsyncIterator<ShowBinlogEventsRow>>();
  const dumps = new Map<number, () => void>();
  const end = (reader: number): void => {
    listings.get(reader)?.return?.().catch(reportIfBug);
    listings.delete(reader);
    dumps.get(reader)?.();
  };
  link.serve<LogService>(LOG_SERVICE, {
    written: () => sent(log.written),
    status: (at, name) => log.status(at, name).then(sent),
    files: (name, options) => log.files(name, options),
    purge: (until) => log.purge(until),
    list: async (reader, from) => {
      const listing = listings.get(reader) ?? log.events(from)[Symbol.asyncIterator]();
      listings.set(reader, listing);
      const lines: ShowBinlogEventsRow[] = [];
      while (lines.length < LISTED_EVENTS_PER_MESSAGE) {
        const next = await listing.next();
        if (next.done === true) break;
        lines.push(next.value);
      }
      return lines;
    },
    dump: async (reader, { gtids, ...request }) => {
      const gone = withResolvers();
      let sending: Promise<void> | undefined;
      const receiver = {
        isGone: false,
        onDisconnect: (wake: () => void) => void gone.promise.then(wake),
        // One batch is under way while the next is read.
        sendEvents: (events: readonly Uint8Array[]) => {
          const previous = sending;
          sending = readers.send(reader, events).catch(reportIfBug);
          return previous;
        },
      };
      dumps.set(reader, () => {
        receiver.isGone = true;
        gone.resolve();
      });
      const client = new BatchingClient(receiver);
      try {
        await log.dump({ ...request, gtids: gtids && GtidSet.fromBytes(gtids) }, client);
      } finally {
        dumps.delete(reader);
        await client.flush();
        await sending;
      }
    },
    end,
  });
  return () => {
    for (const reader of [...listings.keys(), ...dumps.keys()]) end(reader);
  };
}

export class ThreadLog implements BinaryLog {
  readonly serverUuid: string;
  written = EMPTY_STATUS;
  readonly #log: Remote<LogService>;
  readonly #refreshes: PeriodicTask;
  /** For each dump, its client and the end of the last batch, after which the next one is sent. */
  readonly #dumps = new Map<number, { readonly client: DumpClient; sending: Promise<void> }>();
  #lastReader = 0;

  constructor(link: ThreadLink, timers: Timers, serverUuid: string) {
    this.serverUuid = serverUuid;
    this.#log = link.remote<LogService>(LOG_SERVICE);
    this.#refreshes = new PeriodicTask({ timers, intervalMs: WRITTEN_REFRESH_MS, round: () => this.refresh() });
    this.#refreshes.start();
    link.serve<ReaderService>(READER_SERVICE, {
      send: (reader, events) => {
        const dump = this.#dumps.get(reader)!;
        dump.sending = dump.sending.then(async () => {
          for (const event of events) {
            const behind = dump.client.isGone ? undefined : dump.client.send(event);
            if (behind !== undefined) await behind;
          }
        });
        // A filter that fails ends the dump, with its error.
        return dump.sending.catch(recoverWith(() => this.#log.end(reader)));
      },
    });
  }

  async refresh(): Promise<void> {
    this.written = received(await this.#log.written());
  }

  async status(at?: Ts, log?: string): Promise<LogStatus> {
    const status = received(await this.#log.status(at, log));
    if (at === undefined && !log) this.written = status;
    return status;
  }

  files(log?: string, options?: { readonly mayLag: boolean }): Promise<readonly LogFile[]> {
    return this.#log.files(log, options);
  }

  async purge(until: Parameters<BinaryLog['purge']>[0]): Promise<void> {
    await this.#log.purge(until);
    await this.refresh();
  }

  async *events(from: EventsFrom): AsyncIterable<ShowBinlogEventsRow> {
    const reader = ++this.#lastReader;
    try {
      for (;;) {
        const lines = await this.#log.list(reader, from);
        if (lines.length === 0) return;
        yield* lines;
      }
    } finally {
      await this.#log.end(reader);
    }
  }

  async dump(request: DumpRequest, receiver: DumpClient): Promise<void> {
    const { gtids, filterStatement: _filter, isMariaDb: _isMariaDb, ...rest } = request;
    const reader = ++this.#lastReader;
    const dump = { client: wrapDumpClient(request, receiver), sending: Promise.resolve() };
    this.#dumps.set(reader, dump);
    const dumped = this.#log.dump(reader, { ...rest, gtids: gtids?.toBytes() });
    receiver.onDisconnect(() => void this.#log.end(reader).catch(reportIfBug));
    try {
      await dumped;
      await dump.sending;
    } finally {
      this.#dumps.delete(reader);
    }
  }

  close(): void {
    this.#refreshes.close();
  }
}
