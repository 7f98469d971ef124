/** Implements the `BinaryLog` interface over local binlog files: status, SHOW BINLOG EVENTS, purging and dumps. */

import { type Timers, type Ts, withResolvers } from '../../base/index.ts';
import { GtidSet, SqlError, sqlErrors } from '../../engine/index.ts';
import type {
  BinaryLog,
  DumpClient,
  DumpRequest,
  LogFile,
  LogPosition,
  LogStatus,
  ShowBinlogEventsRow,
} from '../../sql/index.ts';
import type { BinlogCoordinates, LogFiles } from '../files/log-files.ts';
import { logName, logNumber } from '../files/log-names.ts';
import { eventName } from '../format/event-names.ts';
import { DamagedLog, readEvents } from '../format/event-reader.ts';
import { EVENT_LENGTH_OFFSET, MAGIC } from '../format/event-types.ts';
import { Dump } from './dump.ts';
import { type DumpStart, requireSamePrefix, resolveDumpStart } from './dump-start.ts';
import { eventInfo } from './event-lines.ts';
import { behindLogError, isStalledLogError, stalledLogError } from './lag-errors.ts';
import { type LagWatch, MAX_LAG_MS } from './lag-watch.ts';
import { wrapDumpClient } from './mariadb-client.ts';

export interface ServedLogOptions {
  readonly files: LogFiles;
  readonly timers: Timers;
  readonly serverUuid: string;
  /** Resolves once everything committed before the call is in the files. */
  catchUp(): Promise<void>;
  readonly lag?: LagWatch | undefined;
}

export const EMPTY_STATUS: LogStatus = { file: '', position: 0, executed: GtidSet.empty, purged: GtidSet.empty };

const SHOW_EVENTS_STATEMENT = 'SHOW BINLOG EVENTS';

export class ServedLog implements BinaryLog {
  readonly #options: ServedLogOptions;

  constructor(options: ServedLogOptions) {
    this.#options = options;
  }

  get serverUuid(): string {
    return this.#options.serverUuid;
  }

  get written(): LogStatus {
    return this.#statusAt(this.#options.files.endCoordinates);
  }

  async status(at?: Ts): Promise<LogStatus> {
    const { files, catchUp } = this.#options;
    await catchUp();
    return at === undefined ? this.written : this.#statusAt(await files.coordinatesAt(at));
  }

  #statusAt({ file, position, executed }: BinlogCoordinates): LogStatus {
    const { files } = this.#options;
    return { file: logName(file, files.name), position, executed, purged: files.purgedGtids };
  }

  async files(_log?: string, { mayLag = false } = {}): Promise<readonly LogFile[]> {
    const { files, catchUp } = this.#options;
    if (!mayLag) await catchUp();
    return files.files.map(({ number, end }) => ({ name: logName(number, files.name), bytes: end }));
  }

  async *events({ file = '', position }: Partial<LogPosition>): AsyncIterable<ShowBinlogEventsRow> {
    const { files, catchUp } = this.#options;
    await catchUp();
    const found = files.files.find(({ number }) => file === '' || number === logNumber(file, files.name));
    if (found === undefined)
      throw sqlErrors.errorWhenExecutingCommand(SHOW_EVENTS_STATEMENT, 'Could not find target log');
    const wanted = Math.max(position ?? 0, MAGIC.length);
    if (wanted >= found.end) return;
    const start = (await files.hasEventAt(found.number, wanted)) ? wanted : MAGIC.length;
    const name = logName(found.number, files.name);
    const reader = files.read(found.number, start);
    try {
      for (let events = await reader.next(); events !== undefined; events = await reader.next()) {
        for (const line of showBinlogEventsRows(name, events, reader.position - events.length))
          if (line.position >= wanted) yield line;
      }
    } catch (error) {
      if (!(error instanceof DamagedLog)) throw error;
      throw sqlErrors.errorWhenExecutingCommand(SHOW_EVENTS_STATEMENT, 'Wrong offset or I/O error');
    } finally {
      await reader.close();
    }
  }

  async purge(until: { readonly file: string } | { readonly beforeMs: number }): Promise<void> {
    const { files, catchUp } = this.#options;
    const number = 'file' in until ? (logNumber(until.file, files.name) ?? 0) : 0;
    // Catching up only adds files, and a log that cannot be written needs the purge most.
    if (files.endOf(number) === undefined)
      await catchUp().catch((error: unknown) => (isStalledLogError(error) ? undefined : Promise.reject(error)));
    if (!('file' in until)) return files.purgeBefore(until.beforeMs);
    if (files.endOf(number) === undefined) throw sqlErrors.unknownTargetBinlog();
    return files.purge(number);
  }

  async dump(request: DumpRequest, client: DumpClient): Promise<void> {
    const { files, timers, lag } = this.#options;
    const behind = withResolvers<undefined>();
    let dump: Dump | undefined;
    const giveUp = (): void => (dump === undefined ? behind.resolve(undefined) : dump.endIfBehind());
    const isWatched = request.waits && request.onLag !== undefined;
    const stopWatching = isWatched ? lag?.watch(request.onLag === 'fail' ? 0 : MAX_LAG_MS, giveUp) : undefined;
    try {
      const start = await Promise.race([this.#resolveDumpStart(request), behind.promise]);
      if (start === undefined) throw behindLogError();
      if (request.waits) this.#refuseIdleDump(request, start);
      const isBehind = (): boolean => lag?.isBehind === true;
      dump = new Dump({ files, timers, request, client: wrapDumpClient(request, client), start, isBehind });
      await dump.run();
    } finally {
      stopWatching?.();
    }
  }

  /**
   * Refuses a client that has all events of a log that lacks commits. A replica that receives even the first event of a
   * dump reconnects without a pause after an error, and so appears to be connected.
   */
  #refuseIdleDump({ gtids, onLag }: DumpRequest, start: DumpStart): void {
    const { files, lag } = this.#options;
    const { file, position, executed } = files.endCoordinates;
    if (gtids?.contains(executed) !== true && (start.file !== file || start.position < position)) return;
    if (files.isStalled) throw stalledLogError();
    if (onLag === 'fail' && lag?.isBehind === true) throw behindLogError();
  }

  /**
   * Returns the start of a dump. A non-blocking dump first waits for all earlier commits. A blocking dump starts
   * immediately, unless the client is ahead of these files, as after a crash or a failover. It then waits for them to
   * catch up.
   */
  async #resolveDumpStart(request: DumpRequest): Promise<DumpStart> {
    const { files, serverUuid, catchUp } = this.#options;
    const resolve = async (): Promise<DumpStart> => {
      await requireSamePrefix(files, request);
      return resolveDumpStart(files, serverUuid, request);
    };
    if (request.waits) {
      try {
        return await resolve();
      } catch (error) {
        if (!(error instanceof SqlError)) throw error;
      }
    }
    await catchUp();
    return resolve();
  }
}

function* showBinlogEventsRows(file: string, events: Buffer, from: number): Generator<ShowBinlogEventsRow> {
  for (const event of readEvents(events, 0)) {
    const position = from + event.at;
    yield {
      file,
      position,
      type: eventName(event.type),
      serverId: event.serverId,
      end: position + events.readUInt32LE(event.at + EVENT_LENGTH_OFFSET),
      info: eventInfo(event),
    };
  }
}
