/**
 * The life cycle of a server process: assembles it, prints the addresses that it listens on, and shuts it down gracefully
 * on a signal.
 */

import { isatty } from 'node:tty';
import {
  createLogger,
  type Env,
  type Logger,
  RECOVERED_BUG,
  realEnv,
  reportBugsTo,
  startBufferCollection,
  startHeapGrowthTuning,
} from '../base/index.ts';
import { assemble } from './assembly/assemble.ts';
import type { ProcessDescription } from './assembly/description.ts';
import type { RunningProcess } from './assembly/process.ts';
import { memorySettings } from './memory-settings.ts';
import { whenNpmIsGone } from './started-by-npm.ts';
import { tracerOf } from './tracing/configured-tracer.ts';
import { exitOnUncaughtError } from './uncaught-errors.ts';

export interface RunOptions {
  /** Print one JSON line for each listener and a final `ready` line, instead of the greeting. */
  readonly json?: boolean;
  /** Shut down when standard input closes. Child processes use this to exit when their parent dies. */
  readonly endWithInput?: boolean;
}

/** Prints the output of `--json`: one line for each listener or process, and then the line that says it is ready. */
export function printReady(lines: readonly object[]): void {
  process.stdout.write([...lines, { ready: true }].map((line) => `${JSON.stringify(line)}\n`).join(''));
}

const INPUT_ENDED = 'standard input closed';
/**
 * The shutdown timeout after the parent has died, or after a removal from the cluster. The processes that a graceful shutdown
 * needs may be gone, or refuse this one.
 */
const ORPHAN_SHUTDOWN_TIMEOUT_MS = 5000;

/**
 * Resolves when the process should shut down: on the first SIGINT, SIGTERM or Ctrl+Break (a second one exits
 * immediately), when its terminal closes, or when the npx that started it exits.
 *
 * A process without a terminal ignores SIGHUP. This keeps nohup working, because Node resets the ignored signal.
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
    process.on('SIGBREAK', stop);
    const stopWatchingNpm = whenNpmIsGone(() => resolve('npm exited'));
    process.on('SIGHUP', () => {
      if (hasTerminal) resolve('SIGHUP');
      else stopWatchingNpm();
    });
    // Watching standard input must not keep the process alive.
    if (endsWithInput)
      process.stdin
        .on('close', () => resolve(INPUT_ENDED))
        .resume()
        .unref();
  });
}

async function untilRemovedFromCluster({ expelled }: RunningProcess, log: Logger): Promise<string> {
  const reason = await expelled;
  log.fatal({ reason }, 'this process was removed from the cluster; shutting down');
  process.exitCode = 1;
  return reason;
}

function announce(running: RunningProcess, { json }: RunOptions): void {
  if (json) printReady(running.listeners.map(({ role, address }) => ({ role, ...address, pid: process.pid })));
  else process.stdout.write(`${running.greeting}\n`);
}

/** Runs the process until it is stopped. If it cannot start, everything opened so far is closed and the promise rejects. */
export async function runProcess(description: ProcessDescription, options: RunOptions): Promise<void> {
  const log = createLogger({ level: description.config.log.level });
  const { config, memory } = memorySettings(description, realEnv.host, log);
  for (const warning of description.warnings ?? []) log.warn(warning);
  for (const note of description.notes ?? []) log.info(note);
  reportBugsTo((err) => log.error({ err }, RECOVERED_BUG));
  exitOnUncaughtError(log);
  // Ignore write errors: the reader of standard output may have exited, or its disk may be full.
  process.stdout.on('error', () => undefined);
  const stopped = untilStopped(options.endWithInput);
  const tracer = await tracerOf(config, log);
  const env: Env = { ...realEnv, host: memory.host, tracer };
  const pacing = startHeapGrowthTuning(env.host, env.timers, memory);
  const collection = startBufferCollection(env.host, env.timers);
  const running = await Promise.race([assemble(description, { env, config, log, memory }), stopped]);
  // A signal arrived during startup, for example while waiting for PD. Nothing has been served, so exit immediately.
  if (typeof running === 'string') process.exit(0);
  announce(running, options);
  const settled = running
    .settle()
    .catch((error: unknown) =>
      log.warn({ err: error }, 'a background step of the startup failed; the server keeps running'),
    );
  const reason = await Promise.race([stopped, untilRemovedFromCluster(running, log)]);
  log.info({ reason }, 'stopping');
  const isCutOff = reason === INPUT_ENDED || process.exitCode === 1;
  const last = isCutOff ? realEnv.timers.after(ORPHAN_SHUTDOWN_TIMEOUT_MS, () => process.exit(1)) : undefined;
  const late =
    running.closesWithinMs === undefined
      ? undefined
      : realEnv.timers.after(running.closesWithinMs, () => {
          log.warn('graceful shutdown timed out, the cluster may be unreachable; exiting');
          process.exit();
        });
  await settled;
  await running.close();
  pacing.close();
  collection?.close();
  late?.cancel();
  await tracer?.close().catch((error: unknown) => log.warn({ err: error }, 'failed to flush trace spans'));
  last?.cancel();
  if (running.abandonsRequests) process.exit();
}
