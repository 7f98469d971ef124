/** Tests the crash safety of columnar replica files: a power loss at any moment leaves one of the saved states. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../../base/index.ts';
import { type Datum, fieldTypes } from '../../../engine/index.ts';
import { ReplicaFiles } from '../../../sql/columnar/worker/replica-files.ts';
import { ColumnTable } from '../../../tikv-lite/index.ts';
import { SimulatedDisk } from '../../simulation/env/index.ts';
import { changeOf, follow, rowsOf, tableOf, ts } from '../../tikv-lite/columnar/small-tables.ts';

/** A disk whose power can be cut after some more of its operations. */
function diskWithSwitch(random: SeededRandom): { disk: SimulatedDisk; cutAfter(operations: number): Promise<void> } {
  let left = Number.POSITIVE_INFINITY;
  let cut = (): void => undefined;
  const queue = {
    schedule: (_: number, run: () => void) => {
      setImmediate(() => {
        if (left-- > 0) run();
        else cut();
      });
      return { cancel: () => undefined };
    },
  };
  const disk = new SimulatedDisk({ queue, random });
  return {
    disk,
    cutAfter: (operations) => {
      left = operations;
      return new Promise((resolve) => {
        cut = resolve;
      });
    },
  };
}

test('copies on disk outlive power cuts, and restarts leave no small files behind', async () => {
  const random = new SeededRandom(5);
  const { disk, cutAfter } = diskWithSwitch(random);
  const table = tableOf([fieldTypes.int(), fieldTypes.varchar(20)]);
  const directory = '/copies';
  let at = 1;
  const model = new Map<number, Datum[]>();
  const states = new Map([[ts(0), [] as Datum[][]]]);
  let files = new ReplicaFiles(disk, directory, table.id);
  let copy = new ColumnTable(table, ts(0));
  await files.write(copy.save());
  let oldest = ts(0);
  for (let life = 0; life < 25; life++) {
    const power = cutAfter(random.below(40));
    const work = async (): Promise<void> => {
      for (;;) {
        const handle = random.below(30);
        const row = random.below(3) === 0 ? undefined : [at, `text ${at % 5}`];
        if (row === undefined) model.delete(handle);
        else model.set(handle, row);
        follow(copy, [changeOf(table, handle, row, ts(at))]);
        copy.resolve(ts(at));
        states.set(
          ts(at),
          [...model].map(([key, values]) => [key, ...values]).sort((a, b) => Number(a[0]) - Number(b[0])),
        );
        at++;
        copy.tidy();
        const saved = copy.save();
        await files.write(saved);
        oldest = saved.resolvedTs;
      }
    };
    await Promise.race([power, work()]);
    disk.crash();
    void cutAfter(Number.POSITIVE_INFINITY);
    files = new ReplicaFiles(disk, directory, table.id);
    const restored = await files.read();
    assert.ok(restored !== undefined, `life ${life}: a copy is there`);
    copy = restored;
    assert.ok(copy.resolvedTs >= oldest, 'and is no older than what was written whole');
    const rows = states.get(copy.resolvedTs)!;
    assert.deepEqual(rowsOf(copy.view(copy.resolvedTs), table), rows);
    model.clear();
    for (const [handle, ...values] of rows) model.set(Number(handle), values);
  }
  await files.write(copy.save());
  assert.equal((await disk.list(`${directory}/table-${table.id}`)).length, 2, 'the list and one file');
});
