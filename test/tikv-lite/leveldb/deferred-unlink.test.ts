import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Disk, DiskError, type DiskFile, pause } from '../../../base/index.ts';
import { DeferredUnlink } from '../../../tikv-lite/leveldb/deferred-unlink.ts';
import { SimulatedWorld } from '../../simulation/env/index.ts';

const MB = 1 << 20;

/** A LevelDB directory on a simulated disk that records the operations on its files. */
class Directory {
  readonly world = new SimulatedWorld(1);
  readonly machine = this.world.machine('store');
  readonly open = new Set<string>();
  readonly synced: string[] = [];
  readonly failures: unknown[] = [];
  syncFailure: Error | undefined;
  readonly #disk: Pick<Disk, 'list' | 'open'> = {
    list: (directory) => this.machine.disk.list(directory),
    open: async (path, options) =>
      this.#watched(path.slice('/kv/'.length), await this.machine.disk.open(path, options)),
  };
  readonly care = new DeferredUnlink({
    maxFiles: 128,
    directory: '/kv',
    disk: this.#disk,
    timers: this.machine.timers,
    failed: (error) => this.failures.push(error),
  });

  #watched(name: string, file: DiskFile): DiskFile {
    this.open.add(name);
    const sync = async (): Promise<void> => {
      if (this.syncFailure !== undefined) throw this.syncFailure;
      this.synced.push(name);
    };
    const close = (): Promise<void> => {
      this.open.delete(name);
      return file.close();
    };
    return { size: () => file.size(), sync, close } as DiskFile;
  }

  async grow(name: string, bytes: number): Promise<void> {
    const { disk } = this.machine;
    await this.world.settle(disk.makeDirectory('/kv'));
    const file = await this.world.settle(disk.open(`/kv/${name}`, { create: true }));
    await this.world.settle(file.write(await this.world.settle(file.size()), [new Uint8Array(bytes)]));
    await this.world.settle(file.close());
  }

  pass(delayMs: number): Promise<void> {
    return this.world.settle(pause(this.machine.timers, delayMs));
  }
}

test('SSTables and WAL files are kept open during heavy writes, and closed once unlinked or idle', async () => {
  const directory = new Directory();
  for (const name of ['000003.log', '000004.ldb', 'MANIFEST-000002', 'LOG']) await directory.grow(name, 10);
  directory.care.written(3 * MB);
  await directory.pass(1000);
  assert.equal(directory.open.size, 0);
  directory.care.written(MB);
  await directory.pass(1000);
  assert.deepEqual([...directory.open], ['000004.ldb', '000003.log']);
  await directory.world.settle(directory.machine.disk.remove('/kv/000003.log'));
  await directory.pass(500);
  assert.deepEqual([...directory.open], ['000004.ldb']);
  await directory.pass(5000);
  assert.equal(directory.open.size, 0);
});

test('at most the newest 128 SSTables are held open to defer their deletion, and all are closed on going idle', async () => {
  const directory = new Directory();
  for (let number = 999_900; number < 1_000_100; number++) await directory.grow(`${number}.ldb`, 1);
  directory.care.wake();
  await directory.pass(2000);
  assert.equal(directory.open.size, 128);
  assert.ok(directory.open.has('1000099.ldb') && !directory.open.has('999900.ldb'));
  await directory.world.settle(directory.care.sleep());
  await directory.pass(1000);
  assert.equal(directory.open.size, 0);
});

test('a growing SSTable is synced incrementally, a WAL file is not, and a failed sync is reported', async () => {
  const directory = new Directory();
  await directory.grow('000005.log', 2 * MB);
  directory.care.wake();
  for (let step = 0; step < 4; step++) {
    await directory.grow('000006.ldb', MB / 2);
    await directory.pass(500);
  }
  assert.deepEqual(directory.synced, ['000006.ldb', '000006.ldb']);
  directory.syncFailure = new DiskError('EIO', 'a bad sector');
  await directory.grow('000006.ldb', MB);
  await directory.pass(500);
  assert.deepEqual(directory.failures, [directory.syncFailure]);
});
