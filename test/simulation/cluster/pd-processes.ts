/** The PD machines of a simulated cluster: either a standalone PD or a replicated group. */

import { defined } from '../../../base/index.ts';
import { localPdClient, type PdClient, PlacementDriver } from '../../../pd/index.ts';
import type { ReplicatedPd } from '../../../pd/rpc/index.ts';
import type { TimestampOrder } from '../check/timestamps.ts';
import { type DriverComponents, DriverProcess, SOUND_DRIVER } from '../drivers/driver-process.ts';
import type { SimulatedWorld } from '../env/index.ts';
import type { Fabric } from './fabric.ts';
import { Host } from './host.ts';
import type { RemotePd } from './remote-pd.ts';

const DIRECTORY = '/pd';

/** PD's scheduling configuration. */
export type Schedule = NonNullable<Parameters<typeof PlacementDriver.open>[0]['schedule']>;

export interface PdMachine {
  readonly host: Host;
  /** While it leads; one that is alone always does. */
  readonly driver: PlacementDriver | undefined;
  /** Only the members of a group have one, while they are up. */
  readonly member?: ReplicatedPd | undefined;
  /** Changes each time this member becomes the leader. */
  readonly reign: number;
  boot(): Promise<void>;
  crash(): void;
  /** Another one leads from then on, if there is any. */
  handOver(): Promise<void>;
}

class LoneDriver implements PdMachine {
  readonly host: Host;
  readonly #schedule: () => Schedule;
  #driver: PlacementDriver | undefined;

  constructor(host: Host, schedule: () => Schedule) {
    this.host = host;
    this.#schedule = schedule;
  }

  get driver(): PlacementDriver | undefined {
    return this.#driver;
  }

  get reign(): number {
    return this.host.life;
  }

  /** Rejects as `PlacementDriver.open` does. */
  async boot(): Promise<void> {
    const env = this.host.machine;
    this.#driver = await PlacementDriver.open({ env, directory: DIRECTORY, schedule: this.#schedule() });
    this.host.started();
  }

  crash(): void {
    this.#driver = undefined;
    this.host.ended();
    this.host.machine.crash();
  }

  handOver(): Promise<void> {
    return Promise.resolve();
  }
}

export interface PdProcessesOptions {
  readonly world: SimulatedWorld;
  readonly fabric: Fabric;
  /** Checks the order of all timestamps, across restarts. */
  readonly order: TimestampOrder;
  readonly count: number;
  /** The machines of a group are nodes. */
  readonly hasNodes?: boolean | undefined;
  /** Applies only to a replicated PD group. */
  readonly components?: Partial<DriverComponents> | undefined;
  traced(text: string): void;
}

export class PdProcesses {
  readonly machines: readonly PdMachine[];
  readonly order: TimestampOrder;
  /** The scheduling configuration for the next start; initially the defaults. */
  schedule: Schedule = {};
  #clusterId: bigint | undefined;
  readonly #connections = new WeakMap<PlacementDriver, Map<RemotePd, PdClient>>();

  constructor({ world, fabric, order, count, hasNodes = false, components, traced }: PdProcessesOptions) {
    this.order = order;
    const schedule = (): Schedule => this.schedule;
    if (count === 1) {
      this.machines = [new LoneDriver(new Host(world, 'pd'), schedule)];
      return;
    }
    const names = Array.from({ length: count }, (_, i) => `${hasNodes ? 'node' : 'pd'}${i + 1}`);
    const group = names.map((name) => `${name}=${name}:2379`).join(',');
    const machines: readonly DriverProcess[] = names.map(
      (name) =>
        new DriverProcess({
          host: new Host(world, name),
          fabric,
          components: { ...SOUND_DRIVER, ...components },
          group,
          isOnNode: hasNodes,
          schedule,
          processAt: (address) => machines.find((one) => one.address === address),
          join: () => Promise.reject(new Error(`${name} is a member from the start`)),
          traced,
        }),
    );
    this.machines = machines;
  }

  memberOn(host: Host): PdMachine | undefined {
    return this.machines.find((machine) => machine.host === host);
  }

  get hasLed(): boolean {
    return this.#clusterId !== undefined || this.driver !== undefined;
  }

  /** Known once one of them has led. */
  get clusterId(): bigint {
    this.#clusterId ??= this.driver?.clusterId;
    return defined(this.#clusterId, 'a placement driver has led');
  }

  /** The current leader, if any. */
  get leading(): PdMachine | undefined {
    return this.machines.find(({ driver }) => driver !== undefined);
  }

  get driver(): PlacementDriver | undefined {
    return this.leading?.driver;
  }

  /** Returns a process's connection to that PD member, or undefined if the member is not the leader. */
  connection({ host, driver }: PdMachine, remote: RemotePd): PdClient | undefined {
    if (driver === undefined) return undefined;
    let connections = this.#connections.get(driver);
    if (connections === undefined) this.#connections.set(driver, (connections = new Map()));
    let connection = connections.get(remote);
    if (connection === undefined) {
      connection = localPdClient(driver);
      connection.onInstruction((instruction) => remote.instruct(host, instruction));
      connections.set(remote, connection);
    }
    return connection;
  }
}
