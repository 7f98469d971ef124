/** What statements can read and change of a connection that may be on another SQL thread of this server. */

import type { ValueOrPromise } from '../../../base/index.ts';
import type { PeerThreads } from './peer-threads.ts';
import type { ProcessList } from './process-list.ts';

const CONNECTION_TOPIC = 'connection';

interface Connections {
  readonly processes: ProcessList;
  readonly threads?: PeerThreads | undefined;
}

export interface ConnectionState {
  readonly user: string;
  readonly database: string | null;
  readonly statementText: string | null;
}

type Request = readonly [connectionId: number, newResourceGroup: string | undefined];

function visitOwn({ processes }: Connections, [connectionId, newResourceGroup]: Request): ConnectionState | undefined {
  const process = processes.find(connectionId);
  if (process === undefined) return undefined;
  if (newResourceGroup !== undefined) process.resourceGroup = newResourceGroup;
  return { user: process.user, database: process.database(), statementText: process.statementText() };
}

export function shareConnections(server: Connections): void {
  server.threads?.answer(CONNECTION_TOPIC, (request: Request) => visitOwn(server, request));
}

/** Returns undefined if the connection does not exist. With `newResourceGroup`, it also moves it there. */
export function visitConnection(
  server: Connections,
  connectionId: number,
  newResourceGroup?: string,
): ValueOrPromise<ConnectionState | undefined> {
  const request: Request = [connectionId, newResourceGroup];
  return (
    visitOwn(server, request) ??
    (server.threads?.askAny(CONNECTION_TOPIC, request) as Promise<ConnectionState | undefined>)
  );
}
