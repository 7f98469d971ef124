/** A fault-injecting proxy in front of the object store. It returns SlowDown responses and drops connections. */

import { once } from 'node:events';
import { createServer, type IncomingMessage, request, type ServerResponse } from 'node:http';

export interface TroubledWay {
  readonly endpoint: string;
  /** Every n-th request fails; 0 disables this. */
  everyNth: number;
  /** Nothing gets through any more. */
  isCut: boolean;
  /** The total size of the PUT bodies that were forwarded. */
  sentBytes: number;
  close(): Promise<void>;
}

const SLOW_DOWN = '<Error><Code>SlowDown</Code><Message>Please reduce your request rate.</Message></Error>';

export async function openTroubledWay(to: string): Promise<TroubledWay> {
  const { port: target } = new URL(to);
  let count = 0;
  const pass = (from: IncomingMessage, answer: ServerResponse): void => {
    const { method, url, headers } = from;
    const onward = request({ host: '127.0.0.1', port: target, method, path: url, headers }, (reply) => {
      answer.writeHead(reply.statusCode ?? 500, reply.headers);
      reply.pipe(answer);
    });
    onward.on('error', () => answer.destroy());
    if (method === 'PUT')
      from.on('data', (chunk: Buffer) => {
        way.sentBytes += chunk.length;
      });
    from.pipe(onward);
  };
  const server = createServer((from, answer) => {
    const isBad = way.everyNth > 0 && ++count % way.everyNth === 0;
    if (way.isCut || (isBad && count % 2 === 0)) from.socket.destroy();
    else if (isBad) {
      from.resume();
      answer.writeHead(503, { 'Content-Type': 'application/xml' }).end(SLOW_DOWN);
    } else pass(from, answer);
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as { readonly port: number };
  const way: TroubledWay = {
    endpoint: `http://127.0.0.1:${port}`,
    everyNth: 0,
    isCut: false,
    sentBytes: 0,
    close: async () => {
      server.closeAllConnections();
      await once(server.close(), 'close');
    },
  };
  return way;
}
