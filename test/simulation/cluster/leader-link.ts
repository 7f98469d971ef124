/**
 * Tracks the PD leader for one simulated process, as the gRPC client does. After a failure it asks all members until
 * one claims to lead, and retries the call there. With a single PD there is no search, and failures are returned to the
 * caller.
 */

import { pause, withTimeout } from '../../../base/index.ts';
import { PdError } from '../../../pd/index.ts';
import { CallLost, type Fabric } from './fabric.ts';
import type { Host } from './host.ts';
import type { PdMachine } from './pd-processes.ts';

const TIMEOUT_MS = 2000;
/** The leader is suspected when a call has had no response for this long. */
const SILENCE_MS = 300;
const ASK_TIMEOUT_MS = 1000;
const ASK_EVERY_MS = 100;

export class LeaderLink {
  readonly #fabric: Fabric;
  readonly #host: Host;
  readonly #machines: readonly PdMachine[];
  readonly #moved: () => void;
  readonly #asked = new Set<PdMachine>();
  /** Calls under way. */
  readonly #waiting = new Set<() => void>();
  #current: PdMachine;
  #search: Promise<void> | undefined;

  /** `moved` is called when the leader changes. */
  constructor(fabric: Fabric, host: Host, machines: readonly PdMachine[], moved: () => void) {
    const current = machines.find(({ driver }) => driver !== undefined) ?? machines[0];
    if (current === undefined) throw new Error('a cluster has placement drivers');
    this.#fabric = fabric;
    this.#host = host;
    this.#machines = machines;
    this.#moved = moved;
    this.#current = current;
  }

  get current(): PdMachine {
    return this.#current;
  }

  /** Rejects with CallLost, or as `serve` does. */
  async call<T>(serve: (machine: PdMachine) => Promise<T>, longPollMs = 0): Promise<T> {
    const { clock, timers } = this.#host.machine;
    const endMs = clock.monotonicMs() + TIMEOUT_MS;
    for (;;) {
      const machine = this.#current;
      const call = this.#fabric.call(this.#host, machine.host, endMs + longPollMs - clock.monotonicMs(), () =>
        serve(machine),
      );
      if (this.#machines.length === 1) return await call;
      try {
        return await this.#whileLeading(machine, call, SILENCE_MS + longPollMs);
      } catch (error) {
        const isAway = error instanceof CallLost || (error instanceof PdError && error.kind === 'unavailable');
        const leftMs = endMs - clock.monotonicMs() - ASK_EVERY_MS;
        if (!isAway || leftMs <= 0) throw error;
        await withTimeout(timers, leftMs, this.suspect(machine));
        if (machine === this.#current) await pause(timers, ASK_EVERY_MS / 2);
        if (clock.monotonicMs() >= endMs) throw error;
      }
    }
  }

  /** Something is wrong with the leader. Resolves when one is found, which may be the same. */
  suspect(machine: PdMachine): Promise<void> {
    if (machine !== this.#current || this.#machines.length === 1) return Promise.resolve();
    this.#search ??= this.#searchLeader().finally(() => {
      this.#search = undefined;
    });
    return this.#search;
  }

  async #whileLeading<T>(machine: PdMachine, call: Promise<T>, silenceMs: number): Promise<T> {
    const watch = this.#host.machine.timers.after(silenceMs, () => void this.suspect(machine));
    let leave = (): void => undefined;
    const leaves = new Promise<never>((_, reject) => {
      leave = () => reject(new CallLost(`${machine.host.name} leads no longer`, true));
    });
    this.#waiting.add(leave);
    try {
      return await Promise.race([call, leaves]);
    } finally {
      watch.cancel();
      this.#waiting.delete(leave);
    }
  }

  async #searchLeader(): Promise<void> {
    let found: PdMachine | undefined;
    while (found === undefined) {
      for (const machine of this.#machines) {
        if (this.#asked.has(machine)) continue;
        this.#asked.add(machine);
        const leads = async (): Promise<boolean> => machine.driver !== undefined;
        this.#fabric.call(this.#host, machine.host, ASK_TIMEOUT_MS, leads).then(
          (isLeader) => {
            this.#asked.delete(machine);
            if (isLeader) found ??= machine;
          },
          () => this.#asked.delete(machine),
        );
      }
      await pause(this.#host.machine.timers, ASK_EVERY_MS);
    }
    if (found === this.#current) return;
    this.#current = found;
    for (const leave of [...this.#waiting]) leave();
    this.#moved();
  }
}
