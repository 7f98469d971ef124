/**
 * Logging with pino: one JSON line per event, or a human-readable line if standard error is a terminal. SQL statements
 * must not be logged at info level, and secrets must never be logged.
 */

import { isatty } from 'node:tty';
import { type DestinationStream, type Logger as PinoLogger, pino } from 'pino';
import { readableLine } from './readable-log.ts';

export type Logger = PinoLogger;
export type LogLevel = 'trace' | 'debug' | 'info' | 'warn' | 'error' | 'fatal' | 'silent';

export interface LogOptions {
  readonly level: LogLevel;
  /** Defaults to standard error, which keeps standard output free for the ready line. */
  readonly destination?: DestinationStream;
}

/** Fields whose values are redacted, at the first two levels of a log entry. */
const SECRETS = ['password', 'authenticationString', 'privateKey'];

/**
 * The most output to buffer while standard error is not writable, for example on a full disk. Further lines are
 * dropped.
 */
const MAX_BUFFERED_BYTES = 1 << 20;

/** The server keeps running even if its log cannot be written. */
function standardError(): DestinationStream {
  const stream = pino.destination({ dest: 2, sync: true, maxLength: MAX_BUFFERED_BYTES, retryEAGAIN: () => false });
  stream.on('error', () => undefined);
  return isatty(2) ? { write: (line) => void stream.write(readableLine(line)) } : stream;
}

/** An unavailable PD, store or peer is no fault of this process, so such an error is logged without its stack trace. */
function serializeError(error: Error): unknown {
  const fields = pino.stdSerializers.err(error);
  const isOutage = error instanceof Error && (fields['kind'] ?? fields['code']) === 'unavailable';
  return isOutage ? { ...fields, stack: undefined } : fields;
}

export function createLogger(options: LogOptions): Logger {
  return pino(
    {
      level: options.level,
      base: null,
      timestamp: pino.stdTimeFunctions.isoTime,
      serializers: { err: serializeError },
      redact: { paths: SECRETS.flatMap((name) => [name, `*.${name}`]), censor: '[redacted]' },
    },
    options.destination ?? standardError(),
  );
}
