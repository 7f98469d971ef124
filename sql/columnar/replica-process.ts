/**
 * The server's handle on the child process that holds columnar replicas. The process starts with the first replica, and
 * stops some time after the last one. All shards of a columnar node share it, and thus its memory quota and threads.
 */

import type { Env, Processes, TimerHandle } from '../../base/index.ts';
import { ColumnarUnavailableError } from '../offload/failure.ts';
import { HelperHandle } from '../offload/helper-host.ts';
import { ReadProxy } from '../offload/read-proxy.ts';
import { QUERY_CANCEL_TIMEOUT_MS, WORKER_IDLE_EXIT_MS } from './limits.ts';
import type { ReplicaChannel } from './physical-replica.ts';
import { decodeReplicaAck, IN_MEMORY, type ReplicaAck } from './replica-frames.ts';

export interface ReplicaProcessSettings {
  readonly processes: Processes;
  /** The script that the process runs. It creates a `Helper` with `ReplicaStore`. */
  readonly script: string;
  readonly heapMegabytes: number;
  /** The memory quota of all replicas together, in addition to the heap. What exceeds it is read from files. */
  readonly copiesMegabytes: number;
  /** The number of threads that queries may use together. If it is 0 or absent, the number of cores decides. */
  readonly threads?: number | undefined;
  readonly temporaryDirectory: string;
  /**
   * A directory, used for nothing else, in which replicas are persisted. Without it, they are rebuilt after a restart.
   */
  readonly directory?: string | undefined;
  /** Without `directory`, segments are kept in memory instead of the temporary directory. */
  readonly isInMemory?: boolean | undefined;
}

/** An owner of replicas in the process. */
export interface ReplicaOwner {
  /** Whether it has a replica, or is about to rebuild one. */
  needsProcess(): boolean;
  /** Called when a process has exited. `error` is undefined if it was stopped on purpose. */
  exited(error: Error | undefined): void;
}

export class ReplicaProcess {
  readonly owners = new Set<ReplicaOwner>();
  readonly #env: Env;
  readonly #settings: ReplicaProcessSettings;
  /** The receivers of acknowledgements, by replica number. */
  readonly #ackHandlers = new Map<number, (ack: ReplicaAck) => void>();
  #host: HelperHandle | undefined;
  #idleExitTimer: TimerHandle | undefined;
  #lastReplicaNumber = 0;
  #startedCount = 0;

  constructor(env: Env, settings: ReplicaProcessSettings) {
    this.#env = env;
    this.#settings = settings;
  }

  /** The running process, if there is one. */
  get host(): HelperHandle | undefined {
    return this.#host;
  }

  /** Starts the process if necessary, and returns a function that opens channels to it. */
  connector(): (onAck: (ack: ReplicaAck) => void) => ReplicaChannel {
    this.#host ??= this.#start();
    const host = this.#host;
    return (onAck) => {
      const number = ++this.#lastReplicaNumber;
      this.#ackHandlers.set(number, onAck);
      return {
        number,
        send: (...parts) => host.sendToReplica(number, ...parts),
        close: () => this.#ackHandlers.delete(number),
      };
    };
  }

  #start(): HelperHandle {
    const { copiesMegabytes, temporaryDirectory, directory, isInMemory, threads = 0 } = this.#settings;
    const start = {
      ...this.#settings,
      directory: `${temporaryDirectory}/columnar-${++this.#startedCount}`,
      moreArguments: [String(copiesMegabytes), directory ?? (isInMemory === true ? IN_MEMORY : ''), String(threads)],
    };
    const host = new HelperHandle(this.#env, start, new ReadProxy(this.#env), (_, queries, error) => {
      for (const query of queries) query.end(new ColumnarUnavailableError(error.message));
      // A process that was stopped on purpose may exit after its successor has taken over the replicas.
      const isCurrent = this.#host === host;
      if (isCurrent) this.#host = undefined;
      for (const owner of [...this.owners]) owner.exited(isCurrent ? error : undefined);
    });
    host.stoppingMs = QUERY_CANCEL_TIMEOUT_MS;
    host.onReplicaAck = (number, body) => this.#ackHandlers.get(number)?.(decodeReplicaAck(body));
    return host;
  }

  /** Schedules or cancels the exit of the process. Owners call it when their replicas have changed. */
  stopIfUnneeded(): void {
    if (this.owners.size === 0) this.#stop();
    else if ([...this.owners].some((owner) => owner.needsProcess())) this.#cancelIdleExit();
    else if (this.#host !== undefined)
      this.#idleExitTimer ??= this.#env.timers.after(WORKER_IDLE_EXIT_MS, () => this.#stop());
  }

  #cancelIdleExit(): void {
    this.#idleExitTimer?.cancel();
    this.#idleExitTimer = undefined;
  }

  #stop(): void {
    this.#cancelIdleExit();
    const host = this.#host;
    this.#host = undefined;
    host?.kill();
  }
}
