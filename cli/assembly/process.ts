/** What every part of a server process gets, and what the process is once it has been assembled. */

import type { Address, Env, Logger, MemoryBudget } from '../../base/index.ts';
import type { Config } from '../config.ts';

/** `config` and `memory` come from `memorySettings`, and `env.host` is the budget's. */
export interface ProcessContext {
  readonly env: Env;
  readonly config: Config;
  readonly log: Logger;
  readonly memory: MemoryBudget;
}

/** A listener, as `--json` prints it. */
export interface ListeningRole {
  readonly role: string;
  readonly address: Address;
}

/** What a role contributes to its process. Whatever it must close, it adds to `Assembly.opened` instead. */
export interface OpenedRole {
  /** Its ports, apart from the gRPC port that all roles share. */
  readonly listeners?: readonly ListeningRole[];
  /** Its part of the message that announces readiness when `--json` is not given. */
  readonly greeting?: string | undefined;
  /** Finishes the initialization that was deferred until after the process announced that it is ready. */
  settle?(): Promise<void>;
  /** Lets clients finish, before anything closes. */
  drain?(): Promise<void>;
  /** Passes its leadership on. This runs after the later roles have closed, while the ports are still open. */
  handOver?(): Promise<void>;
  /**
   * Its part of the shutdown timeout, for a role that can safely exit at any time. Its shutdown contacts the cluster,
   * which may be unreachable.
   */
  readonly closesWithinMs?: number | undefined;
  /** Closing may leave requests to an unreachable cluster behind, so the process must exit without waiting for them. */
  readonly abandonsRequests?: boolean;
  /** Resolves with a reason if the role is removed from the cluster, and otherwise stays pending. */
  readonly expelled?: Promise<string>;
}

/** The contributions of all roles together. */
export interface RunningProcess extends Required<Omit<OpenedRole, 'drain' | 'handOver' | 'greeting'>> {
  readonly greeting: string;
  /** Shuts the process down gracefully. */
  close(): Promise<void>;
}
