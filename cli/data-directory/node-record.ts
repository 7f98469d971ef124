/**
 * The file `NODE`, in which a node records its cluster. It is written before the first attempt to join, so a node that is
 * killed at any step resumes, with or without `--join`.
 */

import { z } from 'zod';
import { ConfigError, type Disk } from '../../base/index.ts';
import { NODE_FILE } from '../../tikv-lite/index.ts';

export const FORMAT = 1;

const recordSchema = z.object({
  format: z.literal(FORMAT),
  address: z.string(),
  /** Absent until the cluster has admitted the node. */
  clusterId: z.string().regex(/^\d+$/).optional(),
  /** The last known addresses of the PD members, or the list in `--join` until the node is admitted. */
  peers: z.array(z.string()).readonly(),
  /** The new addresses from `shoal recover --move`, by old address, until the node has started with them. */
  moves: z.record(z.string(), z.string()).optional(),
});

export type NodeRecord = Omit<z.infer<typeof recordSchema>, 'format'>;

export async function writeRecord(disk: Disk, directory: string, record: NodeRecord): Promise<void> {
  const path = `${directory}/${NODE_FILE}`;
  const { address, clusterId, peers, moves } = record;
  const bytes = Buffer.from(`${JSON.stringify({ format: FORMAT, address, clusterId, peers, moves })}\n`);
  const before = await disk.readFile(path);
  if (before === undefined || !bytes.equals(before)) await disk.replaceFile(path, bytes);
}

/** Rejects with ConfigError if the file is damaged. */
export async function readRecord(disk: Disk, directory: string): Promise<NodeRecord | undefined> {
  const path = `${directory}/${NODE_FILE}`;
  const bytes = await disk.readFile(path);
  try {
    return bytes && recordSchema.parse(JSON.parse(Buffer.from(bytes).toString()));
  } catch (error) {
    if (!(error instanceof SyntaxError || error instanceof z.ZodError)) throw error;
    throw new ConfigError(`${path} is damaged: delete it, and start the node with --join`);
  }
}
