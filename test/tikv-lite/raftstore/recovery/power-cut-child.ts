/**
 * The traced process of `power-cuts.ts`. It creates a single server's store and takes it through log recycling,
 * checkpoints, a compaction and restarts. It prints the number of each acknowledged row.
 */

import { writeSync } from 'node:fs';
import { keyOf } from '../../../../base/index.ts';
import { openServerStore, rowKey, rowValue } from './power-cuts.ts';

const [, , directory = ''] = process.argv;
let rows = 0;
for (const count of [3, 45, 5]) {
  const lone = await openServerStore(directory);
  const { store } = lone.node;
  for (let i = 0; i < count; i++, rows++) {
    await store.regions[0]!.propose([{ kind: 'put', key: rowKey(rows), value: rowValue(rows) }]);
    writeSync(1, `${rows}\n`);
    // Overlapping SSTables make LevelDB compact.
    if (i % 6 === 5) await store.engine.flush();
    if (i % 4 === 3) await store.engine.write([{ kind: 'delete', key: keyOf('dz') }], { sync: false });
  }
  await lone.close();
}
