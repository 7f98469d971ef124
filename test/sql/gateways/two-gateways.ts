/** Two SQL gateways over one storage in a simulated world, each with sessions of its own. */

import { defined, type Key, type KeyRange, type Ts, type ValueOrPromise } from '../../../base/index.ts';
import { valueFormatterOf } from '../../../engine/index.ts';
import type { SequenceRequest, SequenceResponse } from '../../../pd/index.ts';
import {
  CapturingWriter,
  openSql,
  type SequenceHandler,
  type SequencerEndpoint,
  type SequencerLink,
  type SqlLayer,
} from '../../../sql/index.ts';
import type { SqlOptions } from '../../../sql/open-sql.ts';
import type { ConnectionControl, SqlSession } from '../../../sql/protocol/mysql/session-port.ts';
import {
  type BulkWrite,
  type BulkWriteOptions,
  type ConflictBackOff,
  type PreparedTransactions,
  type ReadOptions,
  type Snapshot,
  type Storage,
  type Transaction,
  TransactionalBulkWrite,
  TransactionError,
  type TransactionOptions,
} from '../../../tikv-lite/index.ts';
import type { SimulatedWorld } from '../../simulation/env/index.ts';
import { openCluster } from '../../tikv-lite/client/cluster.ts';

/**
 * A storage wrapper that can delay timestamps, as a stalled gateway or network would, and can fail reads and
 * transactions.
 */
class GatedStorage implements Storage {
  readonly #storage: Storage;
  /** What fails as long as stores cannot be reached. */
  broken: 'nothing' | 'reads' | 'transactions' = 'nothing';
  #gate: Promise<void> | undefined;
  #open: (() => void) | undefined;

  /** What happens first when a timestamp is asked for. */
  beforeTimestamp: (() => Promise<unknown> | undefined) | undefined;

  readonly sequencer: Storage['sequencer'];

  constructor(storage: Storage, sequencer: Storage['sequencer']) {
    this.sequencer = sequencer;
    this.#storage = storage;
  }

  /** Each call waits at the gate, like a request for a timestamp. */
  get prepared(): PreparedTransactions {
    const prepared = defined(this.#storage.prepared, 'prepared transactions');
    return {
      commit: (locks, lastWrite) => Promise.resolve(this.currentTs()).then(() => prepared.commit(locks, lastWrite)),
      rollBack: (locks) => Promise.resolve(this.currentTs()).then(() => prepared.rollBack(locks)),
      keepAlive: (locks) => prepared.keepAlive(locks),
      release: (locks, commitTs) => Promise.resolve(this.currentTs()).then(() => prepared.release(locks, commitTs)),
    };
  }

  get time(): Storage['time'] {
    return this.#storage.time;
  }

  get isHeld(): boolean {
    return this.#gate !== undefined;
  }

  hold(): void {
    this.#gate = new Promise((resolve) => {
      this.#open = resolve;
    });
  }

  release(): void {
    this.#open?.();
    this.#gate = undefined;
  }

  currentTs(): ValueOrPromise<Ts> {
    const first = this.beforeTimestamp?.() ?? this.#gate;
    return first === undefined ? this.#storage.currentTs() : first.then(() => this.#storage.currentTs());
  }

  snapshot(ts: Ts, reads?: ReadOptions): Snapshot {
    if (this.broken === 'reads') throw unreachable();
    return this.#storage.snapshot(ts, reads);
  }

  begin(startTs: Ts, options: TransactionOptions): Transaction {
    if (this.broken === 'transactions') throw unreachable();
    return this.#storage.begin(startTs, options);
  }

  getLatest(key: Key): ValueOrPromise<Uint8Array | undefined> {
    return this.#storage.getLatest(key);
  }

  newBackOff(): ConflictBackOff | undefined {
    return this.#storage.newBackOff?.();
  }

  beginBulkWrite(ts: Ts, options?: BulkWriteOptions): BulkWrite {
    return new TransactionalBulkWrite(this, ts, options);
  }

  destroyRange(range: KeyRange): Promise<void> {
    return this.#storage.destroyRange(range);
  }

  close(): Promise<void> {
    return this.#storage.close();
  }
}

/** The direct calls between gateways. They reach no gateway whose storage is held. */
class GatedLink implements SequencerLink {
  readonly endpoint: SequencerEndpoint;
  /** The calls of this gateway fail, as behind a firewall. */
  isCut = false;
  calls = 0;
  readonly #storage: GatedStorage;
  readonly #links: Map<string, GatedLink>;
  #handler: SequenceHandler | undefined;

  constructor(address: string, storage: GatedStorage, links: Map<string, GatedLink>) {
    this.endpoint = { address, secret: '' };
    this.#storage = storage;
    this.#links = links.set(address, this);
  }

  serve(handler: SequenceHandler): void {
    this.#handler = handler;
  }

  async call({ address }: SequencerEndpoint, request: SequenceRequest): Promise<SequenceResponse | undefined> {
    this.calls++;
    const target = defined(this.#links.get(address), 'the gateway has a link');
    return this.isCut || target.#storage.isHeld ? undefined : target.#handler?.(request);
  }
}

function unreachable(): TransactionError {
  return new TransactionError('unavailable', 'no store answers');
}

export class GatewaySession {
  readonly #session: SqlSession;
  readonly #world: SimulatedWorld;
  readonly #control: { isCut: boolean };

  constructor(session: SqlSession, world: SimulatedWorld, control: { isCut: boolean }) {
    this.#session = session;
    this.#world = world;
    this.#control = control;
  }

  /** The server asked for the end of the connection. */
  get isCut(): boolean {
    return this.#control.isCut;
  }

  async close(): Promise<void> {
    await this.#world.settle(Promise.resolve(this.#session.close()));
  }

  /** Begins a statement; virtual time passes only while somebody settles or runs the world. */
  async start(sql: string, writer = new CapturingWriter()): Promise<(string | null)[][]> {
    await this.#session.query(Buffer.from(sql, 'utf8'), writer);
    const texts = writer.resultColumns.map((column) => valueFormatterOf(column.type));
    return writer.resultRows.map((row) => row.map((value, i) => (value === null ? null : (texts[i]?.(value) ?? ''))));
  }

  query(sql: string): Promise<(string | null)[][]> {
    return this.#world.settle(this.start(sql));
  }
}

export interface Gateway {
  readonly layer: SqlLayer;
  readonly storage: GatedStorage;
  readonly link: GatedLink;
  jumpClock(byMs: number): void;
  session(): GatewaySession;
  /** A client on this machine, with the rights of its account. */
  login(user: string): Promise<GatewaySession>;
}

export interface TwoGateways {
  readonly world: SimulatedWorld;
  readonly a: Gateway;
  readonly b: Gateway;
  /** One more over the same storage. */
  open(name: string): Promise<Gateway>;
  close(): Promise<void>;
}

export async function openTwoGateways(
  more: Partial<SqlOptions> = {},
  sequencer?: Storage['sequencer'],
): Promise<TwoGateways> {
  const cluster = await openCluster();
  const { world } = cluster;
  const links = new Map<string, GatedLink>();
  const open = async (name: string): Promise<Gateway> => {
    const env = world.machine(name);
    const storage = new GatedStorage(cluster.storage, sequencer);
    const variables = { bind_address: name, port: 4000 };
    const options = { env, storage, isShared: true, version: '0.1.0', systemTimeZone: 'UTC', variables, ...more };
    const link = new GatedLink(name, storage, links);
    const layer = await world.settle(
      openSql({ ...options, sequencerLink: sequencer === undefined ? link : undefined }),
    );
    const newControl = (): ConnectionControl & { isCut: boolean } => {
      const control = {
        isCut: false,
        disconnect: () => {
          control.isCut = true;
        },
        requestLocalFile: () => {
          throw new Error('no client to ask for a file');
        },
        tlsDetails: () => undefined,
      };
      return control;
    };
    const newId = (): number => layer.sessions.newConnectionId?.() ?? 0;
    return {
      layer,
      jumpClock: env.jumpClock,
      storage,
      link,
      session: () => {
        const control = newControl();
        return new GatewaySession(layer.sessions.openInternal(newId(), control), world, control);
      },
      login: async (user) => {
        const control = newControl();
        const client = { host: 'localhost', database: undefined, collationId: 255, attributes: new Map(), tls: false };
        const identity = { ...client, user, connectionId: newId(), capabilities: 0 };
        return new GatewaySession(await world.settle(layer.sessions.open(identity, control)), world, control);
      },
    };
  };
  const a = await open('gateway-a');
  const b = await open('gateway-b');
  return {
    world,
    a,
    b,
    open,
    close: async () => {
      await world.settle(a.layer.close());
      await world.settle(b.layer.close());
    },
  };
}
