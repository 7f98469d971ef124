/** Serves another server's binlog file from Shoal and checks what a client receives. */

import { ServedLog } from '../../../binlog/index.ts';
import { openFiles, UUID } from '../../binlog/files/histories.ts';
import { CollectingClient, REQUEST } from '../../binlog/serve/collecting-client.ts';
import { SimulatedWorld } from '../../simulation/env/index.ts';

/** The offset of the format description's in-use flag, which is not sent to clients. */
const IN_USE_AT = 21;

export async function isServedBack(file: Buffer): Promise<boolean> {
  const world = new SimulatedWorld(1);
  const machine = world.machine('node');
  const files = await world.settle(openFiles(machine, [file]));
  const catchUp = (): Promise<void> => Promise.resolve();
  const log = new ServedLog({ files, timers: machine.timers, serverUuid: UUID, catchUp });
  const client = new CollectingClient();
  await world.settle(log.dump(REQUEST, client));
  const expected = Buffer.from(file);
  expected[IN_USE_AT] = 0;
  return client.files().get('binlog.000001')?.equals(expected) === true;
}
