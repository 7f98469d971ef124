import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { createConnection } from 'mysql2/promise';
import { startServer } from '../support/server-process.ts';

/** Of each file that came with bytecode, whether V8 has refused it. */
function refusals(...nodeArguments: string[]): boolean[] {
  const program = `
    const vm = require('node:vm');
    const refused = [];
    vm.Script = class extends vm.Script {
      constructor(text, options) {
        super(text, options);
        if (options.cachedData !== undefined) refused.push(this.cachedDataRejected);
      }
    };
    require('./v8-flags.cjs').setV8Flags('start');
    require('node:assert').equal(typeof require('./bytecode.cjs').loadProgram('main.js').runCommand, 'function');
    console.log(JSON.stringify(refused));`;
  const cwd = join(import.meta.dirname, '..', '..', 'cli');
  return JSON.parse(execFileSync(process.execPath, [...nodeArguments, '-e', program], { cwd, encoding: 'utf8' }));
}

test('V8 takes the bytecode of the build, and is offered none under other flags', () => {
  assert.deepEqual(new Set(refusals('--v8-pool-size=0')), new Set([false]));
  assert.deepEqual(refusals('--stack-size=900'), []);
});

test('a server from bytecode loads its other files, too', async () => {
  const server = await startServer();
  try {
    const connection = await createConnection({ uri: server.url, ssl: { rejectUnauthorized: false } });
    await assert.rejects(connection.query('SELECT * FROM nothing.there'), { errno: 1049 });
    await connection.end();
    assert.equal((await fetch(`http://${server.host}:${server.statusPort}/`)).status, 200);
  } finally {
    await server.stop();
  }
});
