/** `shoal shell`: a command-line client for any MySQL server. It reads statements from a terminal, a pipe or `-e`. */

import { fstatSync } from 'node:fs';
import type { Format } from './format-names.ts';
import { Interpreter, type Script } from './interpreter.ts';
import { defaultPagerCommand, Output } from './output.ts';
import { ServerSession, type SessionOptions } from './server-session.ts';

/** `command.ts` describes the flags. */
export interface ShellOptions extends SessionOptions {
  readonly execute?: string | undefined;
  readonly format?: Format | undefined;
  readonly skipColumnNames?: boolean | undefined;
  readonly raw?: boolean | undefined;
  readonly silent?: boolean | undefined;
  readonly force?: boolean | undefined;
  readonly showWarnings?: boolean | undefined;
  /** A command, or false for no pager. */
  readonly pager?: string | boolean | undefined;
}

/** The exit codes of a process that SIGINT or SIGPIPE ended. */
const [INTERRUPTED, BROKEN_PIPE] = [130, 141];

/** Runs the shell and returns the exit code. */
export async function runShell(options: ShellOptions): Promise<number> {
  const [session, output] = [new ServerSession(options), new Output()];
  const isInteractive = options.execute === undefined && process.stdin.isTTY === true;
  const format = options.format ?? (output.isTerminal && options.silent !== true ? 'table' : 'tsv');
  const isForReading = format === 'table' || (output.isTerminal && (isInteractive || format === 'vertical'));
  const interpreter = new Interpreter(session, output, {
    format,
    isInteractive,
    hasSummaries: isForReading && options.silent !== true,
    hasHeader: options.skipColumnNames !== true,
    isRaw: options.raw === true,
    force: options.force === true,
    showsWarnings: options.showWarnings === true,
  });
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code !== 'EPIPE') output.warn(`shoal: cannot write the output: ${error.message}`);
    process.exit(error.code === 'EPIPE' ? BROKEN_PIPE : 1);
  });
  try {
    await session.connect();
    if (!isInteractive) return await runScript(interpreter, scriptOf(options));
    if (typeof options.pager === 'string') output.pager = { when: 'always', command: options.pager };
    else if (options.pager !== false && output.isTerminal)
      output.pager = { when: 'auto', command: defaultPagerCommand() };
    const { runPrompt } = await import('./prompt/prompt.ts');
    await runPrompt(session, interpreter, output);
    return 0;
  } catch (error) {
    output.warn(`shoal: ${(error as Error).message}`);
    return 1;
  } finally {
    await session.close();
  }
}

function scriptOf({ execute }: ShellOptions): Script {
  if (execute !== undefined) return { chunks: [Buffer.from(execute)] };
  const stats = fstatSync(process.stdin.fd);
  if (stats.isDirectory()) throw new Error('standard input is a directory');
  return { chunks: process.stdin, sizeBytes: stats.isFile() ? stats.size : 0 };
}

async function runScript(interpreter: Interpreter, script: Script): Promise<number> {
  process.on('SIGINT', () => (interpreter.isBusy ? interpreter.interrupt() : process.exit(INTERRUPTED)));
  const stop = await interpreter.run(script);
  if (stop === 'interrupted') return INTERRUPTED;
  return interpreter.hasFailed ? 1 : 0;
}
