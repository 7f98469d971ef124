/** The supervisor's handle on the process of one local node. */

import type { ChildProcess } from 'node:child_process';
import type { Socket } from 'node:net';
import { withResolvers } from '../../base/index.ts';
import type { ProcessDescription } from '../assembly/description.ts';
import type { ListeningRole } from '../assembly/process.ts';
import { spawnShoal } from '../supervisor/child.ts';
import type { Supervisor } from '../supervisor/supervisor.ts';
import { type NodeMessage, nextMessage, type SupervisorMessage } from './messages.ts';
import type { LocalNodePlan } from './plan.ts';

/** If a stalled node has this many sockets waiting, further ones are closed. */
const MAX_QUEUED_SOCKETS = 4096;

export class NodeProcess {
  readonly plan: LocalNodePlan;
  /** Resolves with a description when the gateway has closed or the process has exited. */
  readonly stoppedServing: Promise<string>;
  readonly #describe: (endpoints: readonly string[]) => ProcessDescription;
  readonly #child: ChildProcess;
  #connectionCount = 0;
  #queuedSockets = 0;

  constructor(
    supervisor: Supervisor,
    plan: LocalNodePlan,
    describe: (endpoints: readonly string[]) => ProcessDescription,
  ) {
    const { name, isFirst } = plan;
    const stopped = withResolvers<string>();
    const { process: child } = supervisor.start(
      {
        name,
        // The first node closes last, because it runs PD.
        stopStage: isFirst ? 1 : 0,
        spawn: () => spawnShoal(['start', '--local-node'], ['pipe', 'ignore', 'pipe', 'ipc']),
        requestStop: () => this.send({ kind: 'close-store' }),
      },
      (reason) => stopped.resolve(`${name} has exited: ${reason}`),
    );
    this.plan = plan;
    this.stoppedServing = stopped.promise;
    this.#describe = describe;
    this.#child = child;
    child.on('message', ({ kind }: NodeMessage) => {
      if (kind === 'connection-closed') this.#connectionCount--;
      if (kind === 'gateway-closed') stopped.resolve(`${name} is shutting down`);
    });
  }

  /** Opens the roles up to the store, and resolves with the addresses of PD. It stays pending if the process exits. */
  async open(endpoints: readonly string[]): Promise<readonly string[]> {
    this.send({ kind: 'start', description: this.#describe(endpoints) });
    return (await nextMessage(this.#child, 'store-registered')).endpoints;
  }

  /** Opens the other roles. It stays pending if the process exits. */
  async proceed(): Promise<readonly ListeningRole[]> {
    this.send({ kind: 'proceed' });
    return (await nextMessage(this.#child, 'ready')).listeners;
  }

  get connectionCount(): number {
    return this.#connectionCount;
  }

  /** A failure means that the process has exited, which `stoppedServing` reports. */
  send(message: SupervisorMessage): void {
    this.#child.send(message, () => undefined);
  }

  /** Passes the file descriptor to the node. Nothing may have been read from the socket. */
  handOver(socket: Socket, isUnixSocket: boolean): void {
    if (this.#queuedSockets >= MAX_QUEUED_SOCKETS) {
      socket.destroy();
      return;
    }
    this.#connectionCount++;
    this.#queuedSockets++;
    this.#child.send({ kind: 'connection', isUnixSocket } satisfies SupervisorMessage, socket, (error) => {
      this.#queuedSockets--;
      if (error === null) return;
      this.#connectionCount--;
      socket.destroy();
    });
  }
}
