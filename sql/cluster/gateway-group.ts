/**
 * The gateways of a cluster as clients see them: connection ids that are unique among all, KILL of any connection, the
 * connections and replicas of all. The ids are TiDB's of 32 bits: 11 bits server, 20 bits connection, a bit that is 0.
 */

import { type Timers, within } from '../../base/index.ts';
import { sqlErrors } from '../../engine/index.ts';
import type { SchemaSync } from '../catalog/schema-sync.ts';
import { MAX_TOLD_SLOW_STATEMENTS } from '../monitoring/limits.ts';
import type { ServerLogs } from '../monitoring/logs/server-logs.ts';
import type { SlowStatement } from '../monitoring/logs/slow-log.ts';
import type { Process, ProcessList } from '../monitoring/process-list.ts';
import type { RegisteredReplica, ReplicaIdentity, ReplicaList } from '../replication/replica-list.ts';
import type { ClusterMembers, MemberReport } from './cluster-members.ts';

const SERVER_SHIFT = 2 ** 21;
const MAX_LOCAL_ID = 2 ** 20 - 1;
/** How long another gateway may take to answer. */
const ANSWER_MS = 3000;
/** How long a gateway that starts waits for what was set before. */
const START_MS = 1000;
const MAX_LISTED = 4096;
const MAX_LISTED_CHARACTERS = 1024;

/** A connection of any gateway, as the process list shows it. */
export interface ProcessEntry {
  readonly id: number;
  readonly user: string;
  readonly host: string;
  readonly database: string | null;
  readonly command: string;
  readonly seconds: number;
  /** Gateways of earlier versions do not say. */
  readonly state?: string;
  readonly info: string | null;
}

type Question =
  | { readonly kind: 'kill'; readonly connectionId: number; readonly target: 'connection' | 'query' }
  | { readonly kind: 'processes' }
  | { readonly kind: 'replicas' }
  | { readonly kind: 'reports' }
  | { readonly kind: 'slow-statements' }
  /** SET GLOBAL elsewhere; the value as `variableText` has it. */
  | { readonly kind: 'set-global'; readonly name: string; readonly value: string }
  /** What SET GLOBAL has set since the first gateway started: pairs of names and values. */
  | { readonly kind: 'globals' }
  /** A replica reads the binary log elsewhere from now on. */
  | { readonly kind: 'replica-moved'; readonly replica: ReplicaIdentity };

export function processEntry(processes: ProcessList, process: Process): ProcessEntry {
  return {
    id: process.connectionId,
    user: process.user,
    host: process.host,
    database: process.database(),
    command: process.command(),
    seconds: processes.seconds(process),
    state: process.stage(),
    info: process.info(),
  };
}

/** What a gateway tells others of. */
export interface GatewayParts {
  readonly processes: ProcessList;
  readonly replicas: ReplicaList;
  readonly members: ClusterMembers | undefined;
  readonly logs: Pick<ServerLogs, 'slow'>;
  /** Takes over what SET GLOBAL has set elsewhere. */
  readonly setGlobal: (name: string, value: string) => void;
}

export class GatewayGroup {
  readonly #sync: SchemaSync;
  readonly #processes: ProcessList;
  readonly #replicas: ReplicaList;
  readonly #members: ClusterMembers | undefined;
  readonly #logs: Pick<ServerLogs, 'slow'>;
  readonly #setGlobal: GatewayParts['setGlobal'];
  /** By name, in the order in which they were set. */
  readonly #globals = new Map<string, string>();
  #lastLocalId = 0;

  constructor(sync: SchemaSync, { processes, replicas, members, logs, setGlobal }: GatewayParts) {
    this.#sync = sync;
    this.#processes = processes;
    this.#replicas = replicas;
    this.#members = members;
    this.#logs = logs;
    this.#setGlobal = setGlobal;
    sync.mail.serve((body) => this.#answer(body as Question));
  }

  /** Names this gateway in the records of the cluster. */
  get gatewayId(): string {
    return this.#sync.gatewayId;
  }

  /** Where clients of a gateway connect; undefined when it is gone. */
  async addressOf(gatewayId: string): Promise<string | undefined> {
    return (await this.#sync.gateways()).find((gateway) => gateway.gatewayId === gatewayId)?.address;
  }

  /** For the next connection: no other one of the cluster has it. */
  newConnectionId(): number {
    for (let tries = 0; tries <= MAX_LOCAL_ID; tries++) {
      this.#lastLocalId = (this.#lastLocalId % MAX_LOCAL_ID) + 1;
      const id = this.#sync.serverId * SERVER_SHIFT + this.#lastLocalId * 2;
      if (this.#processes.find(id) === undefined) return id;
    }
    throw sqlErrors.conCountError();
  }

  /** Kills a connection of another gateway, or its statement. Throws 1094 when there is none, 1105 without an answer. */
  async kill(connectionId: number, target: 'connection' | 'query'): Promise<void> {
    const serverId = Math.floor(connectionId / SERVER_SHIFT);
    const gateway = (await this.#sync.gateways()).find((other) => other.serverId === serverId);
    if (gateway === undefined || gateway.gatewayId === this.#sync.gatewayId) throw sqlErrors.noSuchThread(connectionId);
    const question: Question = { kind: 'kill', connectionId, target };
    const isKilled = await this.#sync.mail.ask(gateway.gatewayId, question, ANSWER_MS);
    if (isKilled === undefined) throw sqlErrors.unknownError(`gateway ${gateway.address} does not answer`);
    if (isKilled !== true) throw sqlErrors.noSuchThread(connectionId);
  }

  /** The connections of all gateways that answer, each with its gateway's address. */
  async processes(): Promise<readonly (ProcessEntry & { readonly instance: string })[]> {
    const lists = await this.#askAll<readonly ProcessEntry[]>({ kind: 'processes' });
    return lists
      .flatMap(([address, list]) => list.map((entry) => ({ ...entry, instance: address })))
      .sort((left, right) => left.id - right.id);
  }

  /** Those that have registered with any gateway. */
  async replicas(): Promise<readonly RegisteredReplica[]> {
    return (await this.#askAll<readonly RegisteredReplica[]>({ kind: 'replicas' })).flatMap(([, list]) => list);
  }

  /** What each gateway tells of itself; of earlier versions only that they are there. */
  async reports(): Promise<readonly MemberReport[]> {
    const lists = await this.#askAll<readonly MemberReport[]>({ kind: 'reports' });
    return lists.map(([instance, [report]]) => {
      const unknown = { statusAddress: '', version: '', startedAtMs: 0, config: {}, load: [] };
      return { ...unknown, ...report, type: 'tidb', instance };
    });
  }

  /** The newest ones of each. */
  async slowStatements(): Promise<readonly (SlowStatement & { readonly instance: string })[]> {
    const lists = await this.#askAll<readonly SlowStatement[]>({ kind: 'slow-statements' });
    return lists.flatMap(([instance, list]) => list.map((entry) => ({ ...entry, instance })));
  }

  /** Ends what is left of the replica's connections to others. */
  async tellOfReader({ uuid, serverId }: ReplicaIdentity): Promise<void> {
    await this.#askAll({ kind: 'replica-moved', replica: { uuid, serverId } }, false);
  }

  /**
   * Takes over what SET GLOBAL has set before this gateway started, from the first other one that answers; the values of one that
   * does so late come later.
   */
  async takeGlobals(timers: Timers): Promise<void> {
    const { gatewayId: own } = this.#sync;
    const others = (await this.#sync.gateways()).filter(({ gatewayId }) => gatewayId !== own);
    const answers = others.map(async ({ gatewayId }) => {
      const list = await this.#sync.mail.ask(gatewayId, { kind: 'globals' } satisfies Question, ANSWER_MS);
      if (!Array.isArray(list)) throw new Error('a gateway of an earlier version, or one that is gone');
      return list as (readonly [name: string, value: string])[];
    });
    const taken = Promise.any(answers).then(
      (values) => {
        // What was set since then was told already, and is newer.
        for (const [name, value] of values) if (!this.#globals.has(name)) this.#take(name, value);
      },
      () => undefined,
    );
    await within(timers, START_MS, taken);
  }

  #take(name: string, value: string): void {
    this.#remember(name, value);
    this.#setGlobal(name, value);
  }

  #remember(name: string, value: string): void {
    this.#globals.delete(name);
    this.#globals.set(name, value);
  }

  /** Resolves when every other gateway that answers has the value, too. */
  async tellGlobal(name: string, value: string): Promise<void> {
    this.#remember(name, value);
    await this.#askAll({ kind: 'set-global', name, value }, false);
  }

  /** Lists by the address of their gateway. Earlier versions know fewer questions, and answer no list. */
  async #askAll<List extends readonly unknown[]>(
    question: Question,
    isForAll = true,
  ): Promise<(readonly [address: string, list: List])[]> {
    const isOwn = ({ gatewayId }: { readonly gatewayId: string }): boolean => gatewayId === this.#sync.gatewayId;
    const gateways = (await this.#sync.gateways()).filter(
      (gateway) => gateway.hasClients !== false && (isForAll || !isOwn(gateway)),
    );
    return Promise.all(
      gateways.map(async (gateway) => {
        const { gatewayId, address } = gateway;
        const list = isOwn(gateway)
          ? await this.#answer(question)
          : await this.#sync.mail.ask(gatewayId, question, ANSWER_MS);
        return [address, (Array.isArray(list) ? list : []) as unknown as List] as const;
      }),
    );
  }

  #list(): readonly ProcessEntry[] {
    const all = this.#processes.all().slice(0, MAX_LISTED);
    return all.map((process) => {
      const entry = processEntry(this.#processes, process);
      return { ...entry, info: entry.info?.slice(0, MAX_LISTED_CHARACTERS) ?? null };
    });
  }

  async #slowStatements(): Promise<readonly SlowStatement[]> {
    const newest = (await this.#logs.slow.statements()).slice(-MAX_TOLD_SLOW_STATEMENTS);
    return newest.map((entry) => ({ ...entry, text: entry.text.slice(0, MAX_LISTED_CHARACTERS) }));
  }

  #answer(question: Question): unknown {
    if (question.kind === 'processes') return this.#list();
    if (question.kind === 'replicas') return this.#replicas.registered();
    if (question.kind === 'reports') return this.#members === undefined ? [] : [this.#members.own()];
    if (question.kind === 'slow-statements') return this.#slowStatements();
    if (question.kind === 'globals') return [...this.#globals];
    if (question.kind === 'set-global') {
      this.#take(question.name, question.value);
      return true;
    }
    if (question.kind === 'replica-moved') {
      this.#replicas.moved(question.replica);
      return true;
    }
    const process = this.#processes.find(question.connectionId);
    process?.kill(question.target);
    return process !== undefined;
  }
}
