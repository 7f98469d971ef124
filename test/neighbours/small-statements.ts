/**
 * The worker thread that sends the small statements. In the main thread they would be delayed by the parsing of large
 * results, regardless of the server. Each message requests a number of rounds and is acknowledged when they are done.
 */

import { on } from 'node:events';
import { parentPort, workerData } from 'node:worker_threads';
import { createConnection } from 'mysql2/promise';

const SMALL = [
  'SELECT 1',
  'SELECT v FROM neighbour.point WHERE id = 7',
  'UPDATE neighbour.changed SET v = v + 1 WHERE id = 7',
];

const connection = await createConnection({ uri: workerData as string });
for await (const [rounds] of on(parentPort!, 'message')) {
  for (let round = 0; round < rounds; round++) for (const sql of SMALL) await connection.query(sql);
  parentPort!.postMessage(undefined);
}
