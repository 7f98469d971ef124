/** The supervisor's handle on the process of one local node. */

import type { ChildProcess } from 'node:child_process';
import type { Socket } from 'node:net';
import { type ExitReason, forwardLog, spawnShoal, untilExit } from '../playground/role-process.ts';
import type { ListeningRole } from '../run-role.ts';
import { type NodeMessage, nextMessage, type SupervisorMessage } from './messages.ts';
import type { LocalNodePlan } from './plan.ts';

/** If a stalled node has this many sockets waiting, further ones are closed. */
const MAX_QUEUED_SOCKETS = 4096;

export class NodeProcess {
  readonly plan: LocalNodePlan;
  readonly storeRegistered: Promise<{ readonly endpoints: readonly string[] }>;
  readonly ready: Promise<{ readonly listeners: readonly ListeningRole[] }>;
  /** Resolves with a description when the gateway has closed or the process has exited. */
  readonly stoppedServing: Promise<string>;
  readonly #exited: Promise<ExitReason>;
  readonly #child: ChildProcess;
  #connectionCount = 0;
  #queuedSockets = 0;

  /** The process loads its code, and then waits for the message 'start'. */
  constructor(plan: LocalNodePlan) {
    const child = spawnShoal(['start', '--local-node'], {}, ['pipe', 'ignore', 'pipe', 'ipc']);
    forwardLog(child, plan.name);
    this.plan = plan;
    this.#child = child;
    this.#exited = untilExit(child);
    this.storeRegistered = nextMessage(child, 'store-registered');
    this.ready = nextMessage(child, 'ready');
    this.stoppedServing = Promise.race([
      this.#exited.then((reason) => `${plan.name} has exited: ${reason}`),
      nextMessage(child, 'gateway-closed').then(() => `${plan.name} is shutting down`),
    ]);
    child.on('message', ({ kind }: NodeMessage) => {
      if (kind === 'connection-closed') this.#connectionCount--;
    });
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

  /** Resolves when the process has exited. */
  async closeStore(): Promise<void> {
    this.send({ kind: 'close-store' });
    await this.#exited;
  }
}
