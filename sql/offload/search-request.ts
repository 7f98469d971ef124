/** The server's side of a `search` frame. It is cancelled like a query, but has one response and makes no reads. */

import { deserializeError } from './failure.ts';
import type { QueryHost } from './helper-host.ts';
import type { Frame } from './link.ts';

export function requestSearch(
  host: QueryHost,
  body: readonly Uint8Array[],
  checkInterrupted: () => void,
): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const request = {
      kind: 'search' as const,
      body,
      openCalls: new Set<number>(),
      isOver: false,
      checkInterrupted,
      receive: (response: Frame): void => {
        request.isOver = true;
        if (response.kind === 'done') resolve(response.body);
        else reject(deserializeError(response.body));
      },
      end: (error: unknown): void => {
        request.isOver = true;
        reject(error);
      },
    };
    host.start(request);
  });
}
