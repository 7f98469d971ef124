/** Runs one role until a signal, and tells when and where it is ready. */

import { isatty } from 'node:tty';
import { type Address, createLogger, type Env, type Logger, realEnv } from '../base/index.ts';
import type { Config } from './config.ts';
import { whenNpmIsGone } from './started-by-npm.ts';
import type { OpenTracer } from './tracing/open-tracer.ts';
import { traceSettingsOf } from './tracing/trace-settings.ts';

/** Something that listens, as `--json` names it. */
export interface ListeningRole {
  readonly role: string;
  readonly address: Address;
}

export interface RunningRole {
  readonly listeners: readonly ListeningRole[];
  /** The sentence for people. */
  readonly greeting: string;
  /** Does what nobody waited for so far, once others know that this process is ready. */
  settle(): Promise<void>;
  /** Clean shutdown. */
  close(): Promise<void>;
  /** Of who keeps no data: what a shutdown may take. It says good-bye to a cluster that may not answer. */
  readonly closesWithinMs?: number | undefined;
  /** Resolves with the reason when it must not go on; never otherwise. */
  readonly expelled?: Promise<string>;
}

export interface RunOptions {
  /** One JSON line per listening role and a last one, for scripts, instead of the sentence for people. */
  readonly json: boolean;
  /** For one that is part of something larger: it ends when its standard input does, as when that has died. */
  readonly endsWithInput?: boolean;
}

export type OpenRole = (env: Env, config: Config, log: Logger) => Promise<RunningRole>;

function announce({ listeners, greeting }: RunningRole, { json }: RunOptions): void {
  if (!json) {
    process.stdout.write(`${greeting}\n`);
    return;
  }
  const lines: object[] = listeners.map(({ role, address }) => ({ role, ...address, pid: process.pid }));
  lines.push({ ready: true });
  process.stdout.write(lines.map((line) => `${JSON.stringify(line)}\n`).join(''));
}

const INPUT_ENDED = 'the end of its input';
/** What it was part of is gone, and with it perhaps what it would have to ask to end in order. */
const LAST_MS = 5000;

/**
 * Resolves when the process is to end: with the first SIGINT or SIGTERM (a second one ends it at once), when its terminal
 * is closed, or when the npx that runs it has ended. What was started with nohup has no terminal and stays; Node forgets
 * that the signal was to be ignored.
 */
export function untilStopped(endsWithInput = false): Promise<string> {
  const hasTerminal = [0, 1, 2].some((descriptor) => isatty(descriptor));
  return new Promise((resolve) => {
    let isStopping = false;
    const stop = (signal: NodeJS.Signals): void => {
      if (isStopping) process.exit(130);
      isStopping = true;
      resolve(signal);
    };
    process.on('SIGINT', stop);
    process.on('SIGTERM', stop);
    const lookAway = whenNpmIsGone(() => resolve('the end of npm'));
    process.on('SIGHUP', () => {
      if (hasTerminal) resolve('SIGHUP');
      else lookAway();
    });
    // Listening to it must not keep the process alive.
    if (endsWithInput)
      process.stdin
        .on('close', () => resolve(INPUT_ENDED))
        .resume()
        .unref();
  });
}

/** Undefined where no collector is named; then nothing of it is loaded. */
async function tracerOf({ trace }: Config, log: Logger): Promise<OpenTracer | undefined> {
  const settings = traceSettingsOf({
    config: trace,
    variables: process.env,
    // shoal-sql, shoal-store …
    defaultServiceName: `shoal-${process.argv[2] ?? 'start'}`,
    warn: (message) => log.warn(message),
  });
  if (settings === undefined) return undefined;
  const { openTracer } = await import('./tracing/open-tracer.ts');
  return openTracer(settings);
}

async function expulsionOf({ expelled }: RunningRole, log: Logger): Promise<string> {
  const reason = await (expelled ?? new Promise<never>(() => undefined));
  log.fatal({ reason }, 'this process must not go on');
  process.exitCode = 1;
  return reason;
}

/** Runs until stopped. Rejects when the role cannot start; everything opened so far is closed then. */
export async function runRole(open: OpenRole, config: Config, options: RunOptions): Promise<void> {
  const log = createLogger({ level: config.log.level });
  // Whoever read the first lines may be gone, or the disk behind them full.
  process.stdout.on('error', () => undefined);
  const stopped = untilStopped(options.endsWithInput);
  const tracer = await tracerOf(config, log);
  const env = tracer === undefined ? realEnv : { ...realEnv, tracer };
  const running = await Promise.race([open(env, config, log), stopped]);
  // Asked to stop while it still starts, e.g. waits for the placement driver: nothing was served, so nothing is to be ended.
  if (typeof running === 'string') process.exit(0);
  announce(running, options);
  const settled = running.settle().catch((error: unknown) => log.warn({ err: error }, 'a part is not ready yet'));
  const reason = await Promise.race([stopped, expulsionOf(running, log)]);
  log.info({ reason }, 'stopping');
  const last = reason === INPUT_ENDED ? realEnv.timers.after(LAST_MS, () => process.exit(1)) : undefined;
  const late =
    running.closesWithinMs === undefined
      ? undefined
      : realEnv.timers.after(running.closesWithinMs, () => {
          log.warn('the cluster does not answer; leaving without good-bye');
          process.exit();
        });
  await settled;
  await running.close();
  late?.cancel();
  await tracer?.close().catch((error: unknown) => log.warn({ err: error }, 'the last spans were not sent'));
  last?.cancel();
}
