/**
 * The HTTP server of the status port. It serves `/metrics` for Prometheus, `/status` as JSON, `/health` for load
 * balancers, `/live` for liveness probes and, on SQL servers, the dashboard. The routes are loaded lazily to keep
 * startup fast. A SQL server also accepts HTTPS on the same port.
 */

import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { SecureContext } from 'node:tls';
import { type Address, type Metrics, reportIfBug } from '../../base/index.ts';
import type { Dashboard } from '../../dashboard/server/index.ts';
import { acceptHttps } from '../accept-https.ts';

export interface StatusSource {
  /** `/health` shows them, but does not fail because of them. */
  readonly warnings?: readonly string[];
  /** The kind of process, such as `Store`. */
  readonly role: string;
  readonly metrics: Metrics;
  /** The dashboard will replace the page at `/` once the process has started. */
  readonly isStarting?: boolean;
  /** Returns the contents of `/status`. */
  status(): Readonly<Record<string, unknown>>;
  /** Checks the process's dependencies and rejects if one fails. A check that times out also counts as failed. */
  health(): Promise<void>;
  /** Returns whether load balancers should prefer this process. Without it, there is no route `/preferred`. */
  readonly isPreferred?: (() => boolean) | undefined;
  /** Returns what the process is waiting for, to explain a health check that has timed out. */
  readonly outageCause?: (() => string | undefined) | undefined;
  /** Returns the context for an HTTPS connection. Without one, the connection is closed. */
  readonly secureContext?: () => Promise<SecureContext | undefined>;
  /** Loads the dashboard. Without one, `/` is a small page about this process. */
  readonly dashboard?: (() => Promise<Dashboard>) | undefined;
}

export interface Routes {
  /** Handles a request, and resolves when the response has been sent. */
  handle(request: IncomingMessage, response: ServerResponse): Promise<void>;
  close(): Promise<void>;
}

export interface StatusServer {
  readonly address: Address;
  /**
   * Loads the routes if no request has done so yet, because an upgrade may replace the program files while the process
   * runs.
   */
  settle(): Promise<void>;
  /** Replaces a source that has no dashboard. */
  setSource(source: StatusSource): void;
  close(): Promise<void>;
}

/** Rejects if the port is in use. */
export async function startStatusServer({ host, port }: Address, first: StatusSource): Promise<StatusServer> {
  let source = first;
  let loaded: Promise<Routes> | undefined;
  const load = (): Promise<Routes> => {
    const current = source;
    loaded ??= import('./routes.ts').then(({ openRoutes }) => openRoutes(current));
    return loaded;
  };
  const server = createServer((request, response) => {
    load()
      .then(({ handle }) => handle(request, response))
      .catch((error: unknown) => response.destroy(error instanceof Error ? error : undefined));
  });
  const closeServer = acceptHttps(server, () => source.secureContext?.());
  const close = async (): Promise<void> => {
    await closeServer();
    // A failure to load the routes has been reported already.
    await (await loaded?.catch(reportIfBug))?.close();
  };
  await once(server.listen({ host, port }), 'listening');
  const address = { host, port: (server.address() as AddressInfo).port };
  const setSource = (next: StatusSource): void => {
    [source, loaded] = [next, undefined];
  };
  let closed: Promise<void> | undefined;
  return { address, settle: async () => void (await load()), setSource, close: () => (closed ??= close()) };
}
