/** Tests the binlog of a server that was down for longer than the GC life time. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sideLogDirectory } from '../../binlog/side-logs.ts';
import { bootServer, type ServerOptions } from '../simulation/binlog/server-process.ts';
import { makeTables, openSession, query, TABLES } from '../simulation/binlog/tables.ts';
import { SimulatedWorld } from '../simulation/env/index.ts';
import { CrashableEngine } from '../tikv-lite/kv/crashable-engine.ts';

for (const [log, directory] of [
  ['binlog', '/binlog-a'],
  ['mariadb', sideLogDirectory({ directory: '/binlog-a' }, 'mariadb')],
] as const) {
  test(`a setting that was changed after the last checkpoint stays in effect: ${log}`, async () => {
    const world = new SimulatedWorld(1);
    const machine = world.machine('server');
    const options: ServerOptions = {
      machine,
      memory: new CrashableEngine(),
      followed: (feed) => feed,
      servesBinlog: true,
    };
    const first = await world.settle(bootServer(options));
    const session = openSession(first.sql, 1);
    await world.settle(query(session, 'SET GLOBAL binlog_mariadb = ON'));
    await world.settle(makeTables(session));
    await world.run(1500);
    const path = `${directory}/checkpoint.json`;
    const checkpoint = await world.settle(machine.disk.readFile(path));
    await world.settle(query(session, 'SET GLOBAL binlog_row_metadata = MINIMAL'));
    await world.run(1000);
    await world.settle(query(session, `INSERT INTO ${TABLES[0]} (id) VALUES (1)`));
    const status = await world.settle(first.nodes.get('binlog-a')!.status(undefined, log));
    await world.settle(first.close());
    await world.settle(machine.disk.replaceFile(path, checkpoint!));

    await world.run(60_000);
    const second = await world.settle(bootServer(options));
    const node = second.nodes.get('binlog-a')!;
    assert.equal((await world.settle(node.status(undefined, log))).position, status.position);
    assert.equal(node.openLogs.find(({ name }) => name === log)?.settings.rowMetadata, 'minimal');
    await world.settle(second.close());
  });
}
