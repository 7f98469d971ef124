/** One connection to a channel's source: it logs in, requests the binlog, and decodes the events into a relay log. */

import { type GtidSet, SqlError, sqlErrors } from '../../../engine/index.ts';
import { DUPLICATE_REPLICA_MESSAGE } from '../../session/replication/binlog-reader.ts';
import { heartbeatSeconds, type SourceSettings } from '../../session/replication/channels/source-settings.ts';
import { requestBinlog, type SourceIdentity } from '../../session/replication/source/request-binlog.ts';
import {
  CLIENT_ERROR,
  connectionLostError,
  isEof,
  SourceConnection,
} from '../../session/replication/source/source-connection.ts';
import { readSourceDefaults } from '../../session/replication/source/source-defaults.ts';
import { logIn } from '../../session/replication/source/source-login.ts';
import type { ServerContext } from '../../session/state/server-context.ts';
import { requireVariable } from '../../session/variables/variable-definition.ts';
import type { LogPosition } from '../../statement/binary-log.ts';
import type { StreamDecoder } from '../../statement/source-stream.ts';
import type { RelayLog } from './relay-log.ts';

const SERVER_UUID = requireVariable('server_uuid');
const TIME_ZONE = requireVariable('time_zone');
const SOURCE_FATAL_BINLOG_ERRNO = 1236;
/** The errors of the replica's own checks start here. The source's and the client library's are lower. */
const FIRST_REPLICA_SIDE_ERRNO = 13_114;

/** Returns whether connecting again cannot help. */
export function isFatal({ errno }: SqlError): boolean {
  return errno >= FIRST_REPLICA_SIDE_ERRNO;
}

/** Returns whether the source has ended the dump for another one of the same replica. Older sources say "slave". */
export function isDisplaced({ message }: SqlError): boolean {
  return message.replaceAll('slave', 'replica').includes(DUPLICATE_REPLICA_MESSAGE);
}

export class Receiver {
  source: SourceIdentity | undefined;
  /** True from the first event until the connection ends. */
  isConnected = false;
  hasReceived = false;
  readonly #log: RelayLog;
  readonly #decoder: StreamDecoder;
  readonly #server: ServerContext;
  readonly #settings: SourceSettings;
  readonly #connection: SourceConnection;
  #clockOffsetMs = 0;
  #isClosed = false;

  constructor(server: ServerContext, settings: SourceSettings, decoder: StreamDecoder, log: RelayLog) {
    this.#server = server;
    this.#settings = settings;
    this.#decoder = decoder;
    this.#log = log;
    this.#connection = new SourceConnection(server.env, {
      host: settings.SOURCE_HOST,
      port: settings.SOURCE_PORT,
      timeoutMs: server.globals.number('replica_net_timeout') * 1000,
      maxPacketBytes: server.globals.number('replica_max_allowed_packet'),
    });
  }

  /** Receives until the connection fails, and returns why. Returns undefined after `close`. */
  async run(from: LogPosition | GtidSet, onConnected: () => void): Promise<SqlError | undefined> {
    try {
      await this.#requestBinlogDump(from);
      await this.#receiveEvents(onConnected);
      return undefined;
    } catch (error) {
      if (this.#isClosed) return undefined;
      if (!(error instanceof SqlError)) {
        return sqlErrors.sourceConnection(CLIENT_ERROR.malformed, `Malformed packet: ${(error as Error).message}`);
      }
      return error.errno === SOURCE_FATAL_BINLOG_ERRNO ? sqlErrors.sourceRefusedDump(error.message) : error;
    } finally {
      this.close();
    }
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.isConnected = false;
    this.#connection.close();
    this.#log.endConnection();
  }

  async #requestBinlogDump(from: LogPosition | GtidSet): Promise<void> {
    const { env, globals, systemTimeZone } = this.#server;
    await this.#connection.connect();
    const sourceVersion = await logIn(this.#connection, env.disk, this.#settings);
    this.#decoder.defaults = await readSourceDefaults(this.#connection, {
      systemTimeZone,
      timeZone: String(globals.get(TIME_ZONE)),
    });
    this.source = await requestBinlog(this.#connection, {
      sourceVersion,
      replica: {
        serverId: globals.number('server_id'),
        uuid: String(globals.get(SERVER_UUID)),
        port: globals.number('port'),
      },
      heartbeatSeconds: heartbeatSeconds(this.#settings, globals.number('replica_net_timeout')),
      from,
    });
    this.#clockOffsetMs = env.clock.nowMs() - this.source.seconds * 1000;
  }

  async #receiveEvents(onConnected: () => void): Promise<void> {
    const [connection, decoder, log] = [this.#connection, this.#decoder, this.#log];
    let server: StreamDecoder['server'] | undefined;
    while (!this.#isClosed) {
      const packet = connection.poll() ?? (await connection.read());
      if (isEof(packet)) throw connectionLostError('the source ended the binlog stream');
      if (!this.hasReceived) {
        [this.hasReceived, this.isConnected] = [true, !this.#isClosed];
        onConnected();
      }
      for (const chunk of decoder.decode(packet.subarray(1))) {
        while (log.isFull && !this.#isClosed) await log.waitForSpace();
        if (this.#isClosed) return;
        // The server is known only after the format description, which precedes the first transaction.
        if (chunk.transaction !== undefined && server !== decoder.server) {
          ({ server } = decoder);
          log.source = { defaults: decoder.defaults, server, clockOffsetMs: this.#clockOffsetMs };
        }
        log.append(chunk);
      }
    }
  }
}
