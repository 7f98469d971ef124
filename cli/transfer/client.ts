/** What `shoal import` and `shoal export` share: the login, the handling of signals, and the report of a failure. */

import type { Connection } from 'mysql2/promise';
import { reportIfBug } from '../../base/index.ts';
import { logIn } from '../shell/log-in.ts';
import type { LoginFlags } from '../shell/login-flags.ts';

const SIGNALS = ['SIGINT', 'SIGTERM'] as const;
const INTERRUPTED_EXIT_CODE = 130;

/** Runs `work` and returns the exit code. The first Ctrl-C aborts the signal, and a second one ends the process. */
export async function withConnection(
  flags: LoginFlags,
  database: string | undefined,
  work: (connection: Connection, signal: AbortSignal) => Promise<void>,
): Promise<number> {
  const interruption = new AbortController();
  const interrupt = (): void => interruption.abort(new Error('interrupted; nothing was changed'));
  let connection: Connection | undefined;
  try {
    connection = await logIn(flags, database).catch(({ message }: Error) => {
      throw new Error(`cannot connect to ${flags.host}:${flags.port}: ${message}`);
    });
    // A connection that breaks while it is idle fails at its next statement.
    connection.on('error', () => {});
    for (const signal of SIGNALS) process.once(signal, interrupt);
    await work(connection, interruption.signal);
    await connection.end().catch(reportIfBug);
    return 0;
  } catch (error) {
    const { aborted, reason } = interruption.signal;
    const { message, code, syscall, fatal } = (aborted ? reason : error) as NodeJS.ErrnoException & { fatal?: boolean };
    // A reader such as `head` has closed the output. mysql2 marks the errors of its own socket as fatal.
    const isOutputClosed = code === 'EPIPE' && syscall === 'write' && fatal !== true;
    if (!isOutputClosed) process.stderr.write(`shoal: ${message}\n`);
    connection?.destroy();
    return aborted ? INTERRUPTED_EXIT_CODE : 1;
  } finally {
    for (const signal of SIGNALS) process.off(signal, interrupt);
  }
}
