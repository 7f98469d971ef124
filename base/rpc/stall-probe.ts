/**
 * Distinguishes a stalled process from a dead one, without its help. A probe connects to its port and at once ends its own
 * side. The kernel accepts the connection as long as the process exists, but only its event loop closes it:
 *
 * | The connection | The process |
 * |---|---|
 * | is refused, reset or not established | is dead or unreachable |
 * | is closed promptly | runs, so its silence has another cause, such as a failed disk |
 * | stays open | is stalled |
 */

import { connect, type Socket } from 'node:net';
import { LruCache } from '../collections/lru-cache.ts';
import { tcpEndpointOf } from './direct-handshake.ts';
import type { RpcContext } from './grpc-client.ts';

/** A connection that is closed after this long shows that the process has resumed from a stall. */
const STALLED_AFTER_MS = 100;
const PROBE_PAUSE_MS = 50;
/** A process counts as stalled for this long after it has resumed, while it reconnects and catches up. */
const RECOVERY_MS = 1500;
const CONNECT_TIMEOUT_MS = 1000;
/** The machine may fail while a probe is open. */
const MAX_PROBE_MS = 30_000;
const MAX_ADDRESSES = 1024;

interface Probe {
  readonly socket: Socket;
  /** Set while the connection is open. */
  connectedAtMs: number | undefined;
}

export class StallProbe {
  readonly #context: RpcContext;
  readonly #probes = new Map<string, Probe>();
  readonly #resumedAtMs = new LruCache<string, number>(MAX_ADDRESSES);

  constructor(context: RpcContext) {
    this.#context = context;
  }

  /** Returns what is known so far, and starts a probe if there is none. */
  isStalled(address: string): boolean {
    const probe = this.#probes.get(address);
    if (probe === undefined) this.#start(address);
    else if (probe.connectedAtMs !== undefined) return true;
    const resumedAtMs = this.#resumedAtMs.get(address);
    return resumedAtMs !== undefined && this.#context.clock.monotonicMs() - resumedAtMs < RECOVERY_MS;
  }

  close(): void {
    for (const { socket } of this.#probes.values()) socket.destroy();
  }

  #start(address: string): void {
    const { clock, timers } = this.#context;
    const endpoint = tcpEndpointOf(address);
    if (endpoint === undefined) return;
    const socket = connect(endpoint).on('error', () => undefined);
    const probe: Probe = { socket, connectedAtMs: undefined };
    this.#probes.set(address, probe);
    let timeout = timers.after(CONNECT_TIMEOUT_MS, () => socket.destroy());
    socket.once('connect', () => {
      probe.connectedAtMs = clock.monotonicMs();
      timeout.cancel();
      timeout = timers.after(MAX_PROBE_MS, () => socket.destroy());
      socket.resume().end();
    });
    socket.once('close', (hasFailed) => {
      timeout.cancel();
      const nowMs = clock.monotonicMs();
      if (hasFailed) this.#resumedAtMs.delete(address);
      else if (nowMs - (probe.connectedAtMs ?? nowMs) >= STALLED_AFTER_MS) this.#resumedAtMs.set(address, nowMs);
      probe.connectedAtMs = undefined;
      timers.after(PROBE_PAUSE_MS, () => this.#probes.delete(address));
    });
  }
}
