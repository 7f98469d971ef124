/** The child process of a local node. It takes its whole description from the supervisor. */

import { ConfigError } from '../../base/index.ts';
import { type RunOptions, runProcess } from '../run-process.ts';
import { nextMessage, sendToSupervisor } from './messages.ts';

export async function runLocalNode(options: RunOptions): Promise<void> {
  if (process.send === undefined) throw new ConfigError('--local-node is internal: use --cores');
  const stopRequested = nextMessage(process, 'stop').then(() => 'the server is stopping');
  const start = await Promise.race([nextMessage(process, 'start'), stopRequested]);
  if (typeof start === 'string') process.exit();
  await runProcess(start.description, {
    ...options,
    stopRequested,
    onReady: ({ listeners }) => sendToSupervisor({ kind: 'ready', listeners }),
  });
}
