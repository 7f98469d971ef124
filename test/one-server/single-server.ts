/** The reference: one simulated server without faults, in a world of its own. */

import { defined, type Timers } from '../../base/index.ts';
import type { SqlLayer } from '../../sql/index.ts';
import { bootServer, type ServerLife, type ServerOptions } from '../simulation/binlog/server-process.ts';
import { SimulatedWorld } from '../simulation/env/index.ts';
import { CrashableEngine } from '../tikv-lite/kv/crashable-engine.ts';
import { binlogLines, connect, type Deployment, LIMIT_MS, type Session, untilStage } from './deployment.ts';

export class SingleServer implements Deployment {
  readonly #world: SimulatedWorld;
  readonly #options: ServerOptions;
  #life: ServerLife | undefined;

  constructor(seed: number) {
    this.#world = new SimulatedWorld(seed);
    this.#options = {
      machine: this.#world.machine('server'),
      memory: new CrashableEngine(),
      followed: (feed) => feed,
      servesBinlog: true,
    };
  }

  /** Starts the server, after a clean shutdown if it is running. */
  async restart(): Promise<void> {
    if (this.#life !== undefined) await this.settle(this.#life.close());
    this.#life = await this.settle(bootServer(this.#options));
  }

  connect(_: number, user: string): Promise<Session> {
    return connect(this.layer(), user);
  }

  untilWaiting(session: Session, stage: string): Promise<boolean> {
    return untilStage(this, session, stage);
  }

  binlogLines(): Promise<readonly string[]> {
    return binlogLines(defined(this.#life?.nodes.get('binlog-a'), 'the server runs'));
  }

  layer(): SqlLayer {
    return defined(this.#life, 'the server runs').sql;
  }

  timers(): Timers {
    return this.#options.machine.timers;
  }

  run(limitMs: number, done?: () => boolean): Promise<boolean> {
    return this.#world.run(limitMs, done);
  }

  settle<T>(pending: Promise<T>): Promise<T> {
    return this.#world.settle(pending, LIMIT_MS);
  }
}
