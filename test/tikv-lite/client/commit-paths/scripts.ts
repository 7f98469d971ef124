/** The transactions whose requests are recorded. A key's first letter decides its region: A from a, G from g, P from p. */

import { type Key, NO_TS, type RegionId, type TableId, type Ts } from '../../../../base/index.ts';
import { recordKey } from '../../../../engine/index.ts';
import { BINLOG_NOTE_PREFIX } from '../../../../tikv-lite/client/commit/table-notes.ts';
import {
  type PreparedLocks,
  type Storage,
  type Transaction,
  TransactionError,
  type TransactionOptions,
} from '../../../../tikv-lite/client/storage.ts';
import { RegionError, type RegionErrorKind } from '../../../../tikv-lite/raftstore/region-kv.ts';
import { bytes, key } from '../cluster.ts';
import type { DeploymentName } from './deployments.ts';
import type { Fault, Recorder } from './recorder.ts';

export interface Stage {
  readonly txn: Transaction;
  readonly storage: Storage;
  readonly other: Storage;
  readonly recorder: Recorder;
}

export interface Script {
  readonly name: string;
  /** The default is all deployments. */
  readonly on?: readonly DeploymentName[];
  /** The default is an optimistic transaction with the newest features. */
  readonly options?: Partial<TransactionOptions>;
  /** Does the work of the transaction. */
  run(stage: Stage): unknown;
  /** The default is `Transaction.commit`. Returns the commit_ts. */
  finish?(stage: Stage): Promise<Ts>;
}

const PESSIMISTIC = { mode: 'pessimistic' } as const;
const NEW_KEYS = { writesNewKeys: true } as const;
const SHOAL = ['standalone', 'cluster'] as const;
const VALUE = bytes('new');
const MIB = 1 << 20;

function numbered(prefix: string, count: number): string[] {
  return Array.from({ length: count }, (_, at) => prefix + String(at).padStart(5, '0'));
}

function put({ txn }: Stage, names: readonly string[], value = VALUE): void {
  for (const name of names) txn.put(key(name), value);
}

function lock({ txn }: Stage, names: readonly string[]): unknown {
  return txn.lockKeys(names.map(key), { forUpdateTs: txn.startTs, waitTimeoutMs: 0 });
}

async function update(stage: Stage, names: readonly string[]): Promise<void> {
  await lock(stage, names);
  put(stage, names);
}

/** Locks the range of the keys that begin with `prefix`, and updates other keys. */
async function readAndUpdate(stage: Stage, prefix: string, names: readonly string[]): Promise<void> {
  const range = { start: key(prefix), end: key(`${prefix}~`) };
  await stage.txn.ranges?.lock([{ range, mode: 'gap' }], { readTs: stage.txn.startTs, waitTimeoutMs: 0 });
  await update(stage, names);
}

function insertUnlocked({ txn }: Stage, names: readonly string[]): void {
  for (const name of names) txn.insertUnlocked!(key(name), VALUE);
}

async function otherBegins({ other }: Stage, mode: Transaction['mode']): Promise<Transaction> {
  return other.begin(await other.currentTs(), { mode, maxMemoryBytes: MIB });
}

async function otherWrites(stage: Stage, name: string): Promise<void> {
  const txn = await otherBegins(stage, 'optimistic');
  txn.put(key(name), bytes('other'));
  await txn.commit();
}

/** Another transaction holds the key until the first prewrite has been answered. */
async function otherLocks(stage: Stage, name: string): Promise<void> {
  const txn = await otherBegins(stage, 'pessimistic');
  await lock({ ...stage, txn }, [name]);
  stage.recorder.inject('prewrite', async (call) => {
    const reply = await call.send();
    await txn.rollback();
    return reply;
  });
}

/** This error means that the request may have been executed. Unlike a timeout, it does not make the client try followers. */
const loseRequest = refuse('stale-command');
const loseReply: Fault = async (call) => {
  await call.send();
  return loseRequest(call);
};
const pass: Fault = (call) => call.send();

function refuse(kind: RegionErrorKind): Fault {
  return () => Promise.reject(new RegionError(kind, 0 as RegionId, kind));
}

function failWith(error: object): Fault {
  return ({ method }) => (method === 'prewrite' ? { kind: 'failed', errors: [error] } : { kind: 'failed', error });
}

/** Returns a script that writes the keys and meets the faults, each given as a method and what happens to its call. */
function faulty(name: string, names: readonly string[], ...faults: (readonly [string, Fault])[]): Script {
  const run = (stage: Stage): void => {
    put(stage, names);
    for (const [method, fault] of faults) stage.recorder.inject(method, fault);
  };
  return { name, run };
}

function pessimistic(name: string, run: Script['run'], more: Partial<Script> = {}): Script {
  return { name, options: PESSIMISTIC, run, ...more };
}

/** Every store declines to choose a commit_ts above this bound, and the client then asks `allow`. */
function expiredBound(allow: () => Promise<void>): Partial<TransactionOptions> {
  return { commitBound: { allowedUntil: 1n as Ts, allow } };
}

function prepareAnd(outcome: 'commit' | 'roll back'): (stage: Stage) => Promise<Ts> {
  return async ({ txn, storage, recorder }) => {
    let locks: PreparedLocks | undefined;
    await txn.prepare!(async (given) => {
      locks = given;
      recorder.note(`  record ${recorder.describe(given)}`);
    });
    recorder.note('prepared');
    if (locks === undefined) return NO_TS;
    const commitTs = outcome === 'commit' ? await storage.prepared!.commit(locks) : NO_TS;
    if (outcome === 'roll back') await storage.prepared!.rollBack(locks);
    await storage.prepared!.release(locks, commitTs);
    txn.endPrepared!(outcome === 'commit');
    return commitTs;
  };
}

function writeRowAndNote({ txn }: Stage): void {
  txn.put(`${BINLOG_NOTE_PREFIX}note` as Key, VALUE);
  txn.put(recordKey(7 as TableId, 'row'), VALUE, txn.beginStatement());
}

/** Two regions, and too many keys for async commit. */
const TWO_PHASE_KEYS = [...numbered('b', 256), 'h'];
const LARGE_KEYS = [...numbered('b', 4096), 'h'];

const WITHOUT_WRITES: readonly Script[] = [
  { name: 'no writes', run: () => undefined },
  pessimistic('only a key lock', (stage) => lock(stage, ['b'])),
  pessimistic('only a range lock', (stage) => readAndUpdate(stage, 'c', [])),
  pessimistic('an unlocked insert that is deleted again', ({ txn }) => {
    txn.insert(key('b'), VALUE);
    txn.delete(key('b'));
  }),
  {
    name: 'optimistic inserts in two regions that are deleted again',
    run: ({ txn }) => {
      for (const name of ['b', 'h']) txn.insert(key(name), VALUE);
      for (const name of ['b', 'h']) txn.delete(key(name));
    },
  },
];

const ONE_REGION: readonly Script[] = [
  faulty('one key', ['b']),
  pessimistic('one locked key', (stage) => update(stage, ['b'])),
  pessimistic('a written key and one that is only locked', async (stage) => {
    await lock(stage, ['c']);
    await update(stage, ['b']);
  }),
  faulty('4,095 keys in one region', numbered('b', 4095)),
  faulty('4,096 keys in one region', numbered('b', 4096)),
  pessimistic('2,100 locked keys in one region', (stage) => update(stage, numbered('b', 2100))),
  { name: 'two values of 3 MiB', run: (stage) => put(stage, ['b', 'c'], new Uint8Array(3 * MIB)) },
  { name: 'a value of 7 MiB', run: (stage) => put(stage, ['b'], new Uint8Array(7 * MIB)) },
  pessimistic('an unlocked insert', (stage) => insertUnlocked(stage, ['b']), { on: SHOAL }),
  pessimistic('5,000 unlocked inserts', (stage) => insertUnlocked(stage, numbered('b', 5000)), { on: SHOAL }),
  pessimistic('keys that others write too', (stage) => {
    stage.txn.allowConcurrentWriters!();
    return update(stage, ['b']);
  }),
  pessimistic(
    'a foreign key to check',
    (stage) => {
      stage.txn.references!.requireNoChildren({ start: key('q'), end: key('r') });
      return update(stage, ['b']);
    },
    { on: ['tikv'] },
  ),
  { name: 'a row and a binlog note', run: writeRowAndNote },
];

const ONE_PHASE_FAULTS: readonly Script[] = [
  { ...faulty('one phase: the store declines', ['b']), options: expiredBound(() => Promise.resolve()) },
  {
    ...faulty('one phase: the schema has changed', ['b']),
    options: expiredBound(() => Promise.reject(new TransactionError('schema-changed', 'the schema has changed'))),
  },
  faulty('one phase: the Raft entry is too large', ['b'], ['prewrite', refuse('raft-entry-too-large')]),
  faulty('one phase: the store is busy', ['b'], ['prewrite', refuse('server-is-busy')]),
  faulty('one phase: the disk is full', ['b'], ['prewrite', refuse('disk-full')]),
  faulty('one phase: the leader is new', ['b'], ['prewrite', () => ({ kind: 'max-timestamp-not-synced' })]),
  faulty('one phase: the reply is lost', ['b'], ['prewrite', loseReply]),
  faulty(
    'one phase: the reply is lost, and the retry fails',
    ['b'],
    ['prewrite', loseReply],
    ['prewrite', refuse('disk-full')],
  ),
  faulty(
    'one phase: the request is lost, and the retry fails',
    ['b'],
    ['prewrite', loseRequest],
    ['prewrite', refuse('disk-full')],
  ),
  faulty(
    'one phase: the outcome stays unknown',
    ['b'],
    ['prewrite', refuse('store-failed')],
    ['batchRollback', refuse('store-failed')],
  ),
  faulty(
    'one phase: the store aborts for an unknown reason',
    ['b'],
    ['prewrite', failWith({ kind: 'invalid-request', message: 'unknown' })],
  ),
  faulty(
    'one phase: a range is locked',
    ['b'],
    ['prewrite', failWith({ kind: 'range-locked', key: 'b', holderTs: NO_TS })],
  ),
  { name: 'one phase: a write conflict', run: (stage) => otherWrites(stage, 'b').then(() => put(stage, ['b'])) },
  { name: 'one phase: the key is locked', run: (stage) => otherLocks(stage, 'b').then(() => put(stage, ['b'])) },
  pessimistic(
    'one phase: the key of an unlocked insert is locked',
    (stage) => otherLocks(stage, 'b').then(() => insertUnlocked(stage, ['b'])),
    { on: SHOAL },
  ),
];

const SEVERAL_REGIONS: readonly Script[] = [
  faulty('two regions', ['b', 'h']),
  pessimistic('locked keys on two stores', (stage) => update(stage, ['q', 'b'])),
  faulty('256 keys in two regions', TWO_PHASE_KEYS.slice(1)),
  faulty('257 keys in two regions', TWO_PHASE_KEYS),
  faulty(
    'keys of over 4,096 bytes in all',
    ['b', 'c', 'h'].map((name) => name.repeat(1400)),
  ),
  pessimistic('unlocked inserts in two regions', (stage) => insertUnlocked(stage, ['b', 'h']), { on: SHOAL }),
  pessimistic('4,097 unlocked inserts in two regions', (stage) => insertUnlocked(stage, LARGE_KEYS), { on: SHOAL }),
  pessimistic('keys in two regions that others write too', (stage) => {
    stage.txn.allowConcurrentWriters!();
    return update(stage, ['b', 'h']);
  }),
  { ...faulty('async: the stores decline', ['b', 'h']), options: expiredBound(() => Promise.resolve()) },
  faulty('async: a reply is lost', ['b', 'h'], ['prewrite', pass], ['prewrite', loseReply]),
  faulty(
    'async: a reply is lost, and the retry fails',
    ['b', 'h'],
    ['prewrite', pass],
    ['prewrite', loseReply],
    ['prewrite', refuse('disk-full')],
  ),
  { name: 'async: a write conflict', run: (stage) => otherWrites(stage, 'h').then(() => put(stage, ['b', 'h'])) },
  { name: 'async: a key is locked', run: (stage) => otherLocks(stage, 'b').then(() => put(stage, ['b', 'h'])) },
  faulty('two phases: a prewrite reply is lost', TWO_PHASE_KEYS, ['prewrite', loseReply]),
  faulty('two phases: the commit reply is lost', TWO_PHASE_KEYS, ['commit', loseReply]),
  faulty(
    'two phases: the commit reply is lost, and the retry fails',
    TWO_PHASE_KEYS,
    ['commit', loseReply],
    ['commit', refuse('disk-full')],
  ),
  faulty('two phases: a reader has pushed the commit', TWO_PHASE_KEYS, [
    'commit',
    failWith({ kind: 'commit-ts-expired' }),
  ]),
  faulty(
    'two phases: the primary lock is gone',
    TWO_PHASE_KEYS,
    ['commit', loseRequest],
    ['commit', failWith({ kind: 'txn-lock-not-found' })],
  ),
  faulty('a large transaction', LARGE_KEYS),
  {
    name: 'a large transaction with a write conflict',
    run: (stage) => otherWrites(stage, 'h').then(() => put(stage, LARGE_KEYS)),
  },
  {
    ...faulty('a large transaction that is killed', LARGE_KEYS),
    options: {
      checkInterrupted: () => {
        throw new TransactionError('aborted', 'killed');
      },
    },
  },
];

function reserved(name: string, ...faults: (readonly [string, Fault])[]): Script {
  const run = async (stage: Stage): Promise<void> => {
    await readAndUpdate(stage, 'q', ['b']);
    for (const [method, fault] of faults) stage.recorder.inject(method, fault);
  };
  return pessimistic(`a range on another store: ${name}`, run, { on: ['cluster'] });
}

const RANGES: readonly Script[] = [
  pessimistic('a range in the written region', (stage) => readAndUpdate(stage, 'c', ['b'])),
  pessimistic('a range on the written store', (stage) => readAndUpdate(stage, 'i', ['b'])),
  pessimistic('a range on another store', (stage) => readAndUpdate(stage, 'q', ['b'])),
  pessimistic('a range on another store, and 257 keys', (stage) => readAndUpdate(stage, 'q', numbered('b', 257))),
  pessimistic('a range and two regions on one store', (stage) => readAndUpdate(stage, 'c', ['b', 'h'])),
  pessimistic('a range and two regions on two stores', (stage) => readAndUpdate(stage, 'c', ['b', 'q'])),
  pessimistic(
    'a range in the written region, and two values of 3 MiB',
    async (stage) => {
      await readAndUpdate(stage, 'c', ['b', 'd']);
      put(stage, ['b', 'd'], new Uint8Array(3 * MIB));
    },
    { on: ['cluster'] },
  ),
  pessimistic(
    'a range that has changed',
    async (stage) => {
      await readAndUpdate(stage, 'c', ['b']);
      await otherWrites(stage, 'c1');
    },
    { on: ['tikv'] },
  ),
  reserved('the keys are busy', ['reserveCommit', () => NO_TS]),
  reserved('the reservation is lost', ['reserveCommit', loseRequest]),
  reserved('the range has changed', ['checkRanges', failWith({ kind: 'pessimistic-lock-not-found', key: 'q' })]),
  reserved('the prewrite reply is lost', ['prewrite', loseReply]),
  reserved('the Raft entry is too large', ['prewrite', refuse('raft-entry-too-large')]),
];

const NOT_ATOMIC: readonly Script[] = [
  { ...faulty('new keys', ['b', 'h']), options: NEW_KEYS },
  { ...faulty('4,097 new keys', LARGE_KEYS), options: NEW_KEYS },
  {
    name: 'new keys with a deletion',
    options: NEW_KEYS,
    run: (stage) => {
      put(stage, ['b']);
      stage.txn.delete(key('c'));
    },
  },
  { name: 'a new key with 7 MiB', options: NEW_KEYS, run: (stage) => put(stage, ['b'], new Uint8Array(7 * MIB)) },
  { ...faulty('new keys of which one is rejected', ['b', 'c'], ['ingest', () => ['c']]), options: NEW_KEYS, on: SHOAL },
];

const PREPARED: readonly Script[] = [
  pessimistic('XA: one key', (stage) => update(stage, ['b']), { finish: prepareAnd('commit') }),
  pessimistic('XA: a range and two regions', (stage) => readAndUpdate(stage, 'c', ['b', 'q']), {
    finish: prepareAnd('commit'),
  }),
  pessimistic('XA: a rollback', (stage) => update(stage, ['b', 'h']), { finish: prepareAnd('roll back') }),
  { ...faulty('XA: a large transaction', LARGE_KEYS), finish: prepareAnd('commit') },
  { ...faulty('XA: no writes', []), finish: prepareAnd('commit') },
  { ...faulty('XA: the prewrite fails', ['b'], ['prewrite', refuse('disk-full')]), finish: prepareAnd('commit') },
];

export const SCRIPTS: readonly Script[] = [
  ...WITHOUT_WRITES,
  ...ONE_REGION,
  ...ONE_PHASE_FAULTS,
  ...SEVERAL_REGIONS,
  ...RANGES,
  ...NOT_ATOMIC,
  ...PREPARED,
];
