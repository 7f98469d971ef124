/** Planted bugs in the replication from a cluster to its columnar replicas. */

import type { Ts } from '../../../base/index.ts';
import { decodeCommand, tsBytes } from '../../../sql/columnar/replica-frames.ts';
import { ChunkReader } from '../../../sql/columnar/storage/segments/chunk-reader.ts';
import { planCluster } from '../cluster/faults.ts';
import type { Carrier } from '../columnar/columnar-process.ts';
import { runColumnar } from '../columnar/run.ts';
import type { Outcome } from '../support/outcome.ts';
import type { PlantedBug } from './planted-bug.ts';

const SECONDS = 6;
/** Timestamps count 2^18 for each of their milliseconds. */
const AHEAD = 300n << 18n;

/** One batch of changes of thirty gets lost. */
function losing(): Carrier {
  let changes = 0;
  return (order) => (decodeCommand(order).order === 'change' && ++changes % 30 === 0 ? undefined : order);
}

/** Advances the replica's resolved ts beyond the changes that it has received. */
function hasty(order: Buffer): Buffer {
  if (decodeCommand(order).order !== 'resolve') return order;
  const resolved = decodeCommand(order).rest.readBigUInt64LE(0);
  return Buffer.concat([order.subarray(0, 1), tsBytes((resolved + AHEAD) as Ts)]);
}

/** The checksum of a segment is always 0, so damage goes unnoticed. */
async function withoutChecksums(run: () => Promise<Outcome>): Promise<Outcome> {
  const { checksum } = ChunkReader.prototype;
  ChunkReader.prototype.checksum = () => 0;
  try {
    return await run();
  } finally {
    ChunkReader.prototype.checksum = checksum;
  }
}

function columnar(name: string, carry: () => Carrier, firstSeed: number): PlantedBug {
  return { name, firstSeed, run: (seed) => runColumnar(planCluster(seed, SECONDS), carry()) };
}

export const COLUMNAR_BUGS: readonly PlantedBug[] = [
  columnar('a change that never came to the columnar copy', losing, 3),
  columnar('a columnar copy ahead of what it was told', () => hasty, 2),
  {
    name: 'columnar segments whose checksums are not verified',
    firstSeed: 1,
    run: (seed) => withoutChecksums(() => runColumnar(planCluster(seed, 3 * SECONDS))),
  },
];
