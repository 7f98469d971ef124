/** A simulated machine that runs one member of a PD group. */

import type { Clock, Disk, SeededRandom } from '../../../base/index.ts';
import type { PlacementDriver } from '../../../pd/index.ts';
import { type Member, parseInitialCluster, ReplicatedPd, type ReplicatedPdOptions } from '../../../pd/rpc/index.ts';
import type { Message } from '../../../raft/index.ts';
import type { Fabric } from '../cluster/fabric.ts';
import type { Host } from '../cluster/host.ts';

/** The components that a run may replace with faulty ones. */
export interface DriverComponents {
  disk(disk: Disk, random: SeededRandom): Disk;
  clock(clock: Clock, name: string): Clock;
  /** Alters an outgoing message. */
  sent(message: Message): Message;
}

export const SOUND_DRIVER: DriverComponents = {
  disk: (disk) => disk,
  clock: (clock) => clock,
  sent: (message) => message,
};

export interface DriverProcessOptions {
  readonly host: Host;
  readonly fabric: Fabric;
  readonly components: DriverComponents;
  /** `--initial-cluster`; a member that is not in it joins. */
  readonly group: string;
  readonly isOnNode?: boolean | undefined;
  /** The scheduling configuration for the next start. */
  readonly schedule?: () => ReplicatedPdOptions['schedule'];
  /** Where a machine is, by its address. */
  processAt(address: string): DriverProcess | undefined;
  /** Gets a place for a new member. */
  join(process: DriverProcess): Promise<Member>;
  traced(text: string): void;
}

const DIRECTORY = '/pd';

export class DriverProcess {
  readonly #options: DriverProcessOptions;
  #member: ReplicatedPd | undefined;

  constructor(options: DriverProcessOptions) {
    this.#options = options;
  }

  get host(): Host {
    return this.#options.host;
  }

  get address(): string {
    return `${this.host.name}:2379`;
  }

  get member(): ReplicatedPd | undefined {
    return this.#member;
  }

  /** While it leads. */
  get driver(): PlacementDriver | undefined {
    return this.#member?.placementDriver;
  }

  /** Changes each time this member becomes the leader. */
  get reign(): number {
    return this.#member?.replica.term ?? 0;
  }

  /** Rejects with DiskError when the disk is what fails. */
  async boot(): Promise<void> {
    const { host, fabric, components, group, schedule, processAt, join, traced } = this.#options;
    const { machine, random, name } = host;
    const members = parseInitialCluster(group);
    const isFirst = members.some((member) => member.name === name);
    const env = {
      ...machine,
      disk: components.disk(machine.disk, random),
      clock: components.clock(machine.clock, name),
    };
    const { life } = host;
    const member = await ReplicatedPd.open({
      env,
      directory: DIRECTORY,
      name,
      isOnNode: this.#options.isOnNode,
      schedule: schedule?.(),
      beginning: isFirst ? { kind: 'group', members } : { kind: 'join', join: () => join(this) },
      connect: (addressOf) => ({
        send: (messages, health) => {
          if (host.life !== life) return;
          for (const to of new Set(messages.map((message) => message.to))) {
            const target = processAt(addressOf(to) ?? '');
            if (target === undefined) continue;
            const own = messages
              .filter((message) => message.to === to)
              .map((message) => asReceived(components.sent(message)));
            for (const { type, term, index } of own) traced(`${name} ${target.host.name} ${type} ${term}:${index}`);
            fabric.sendAll(host, target.host, own, (arrived) => target.member?.receive(arrived, this.address, health));
          }
        },
      }),
    });
    this.#member = member;
    host.started();
  }

  async handOver(): Promise<void> {
    await this.#member?.transferLeadership();
  }

  crash(): void {
    this.#member = undefined;
    this.host.ended();
    this.host.machine.crash();
  }
}

/** Nothing that two machines hold is the same object. */
function asReceived(message: Message): Message {
  const entries = message.entries.map((entry) => ({ ...entry, data: entry.data.slice() }));
  return entries.length === 0 ? message : { ...message, entries };
}
