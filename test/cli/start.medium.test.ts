import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { createConnection, type RowDataPacket } from 'mysql2/promise';
import { assertDocumentedMetrics } from '../support/documented-metrics.ts';
import { type ServerProcess, startServer } from '../support/server-process.ts';

const mainScript = join(import.meta.dirname, '..', '..', 'cli', 'shoal.cjs');

interface Ended {
  readonly code: number | null;
  readonly output: string;
}

/** Longer than any start takes: a server that should have refused to start must not hang the suite. */
const RUN_LIMIT_MS = 60_000;

/** Runs the command to its end. */
async function runToEnd(args: readonly string[], environment: Record<string, string> = {}): Promise<Ended> {
  const child = spawn(process.execPath, [mainScript, ...args], {
    stdio: ['ignore', 'pipe', 'pipe'],
    env: { ...process.env, ...environment },
    timeout: RUN_LIMIT_MS,
  });
  let output = '';
  child.stdout.on('data', (chunk: Buffer) => {
    output += chunk.toString();
  });
  child.stderr.on('data', (chunk: Buffer) => {
    output += chunk.toString();
  });
  const [code] = (await once(child, 'close')) as [number | null];
  return { code, output };
}

async function withDirectory(run: (directory: string) => Promise<void>): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), 'shoal-cli-'));
  try {
    await run(directory);
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}

/** The tests share one data directory and server, and each continues from the previous one's state. */
let dataDirectory: string;
let server: ServerProcess;

before(async () => {
  dataDirectory = await mkdtemp(join(tmpdir(), 'shoal-cli-'));
  server = await startServer({ dataDirectory });
});

after(async () => {
  await server.kill();
  await rm(dataDirectory, { recursive: true, force: true });
});

/** Starts a second server on the same directory, which must be refused. */
function startOnceMore() {
  return runToEnd(['start', '--data-dir', dataDirectory, '--sql-port', '0', '--status-port', '0']);
}

test('the status port answers metrics, status and health', async () => {
  const base = `http://127.0.0.1:${server.statusPort}`;
  const metrics = await (await fetch(`${base}/metrics`)).text();
  assert.match(metrics, /^shoal_process_cpu_seconds_total \d/m);
  assert.match(metrics, /^shoal_sql_connections \d/m);
  assertDocumentedMetrics('start', metrics);
  assert.match(metrics, /^shoal_disk_free_bytes [1-9]/m);
  assert.match(metrics, /^shoal_certificate_expires_seconds\{use="clients"\} [1-9]/m);
  const status = (await (await fetch(`${base}/status`)).json()) as Record<string, unknown>;
  assert.equal(status['connections'], 0);
  assert.match(String(status['version']), /^8\.4\.\d+-Shoal-/);
  for (const path of ['health', 'live'])
    assert.deepEqual(await (await fetch(`${base}/${path}`)).json(), { status: 'ok' });
});

test('the metrics count queries, their latency and their errors', async () => {
  const connection = await createConnection(server.url);
  for (let i = 0; i < 3; i++) await connection.query('SELECT 1');
  await connection.execute('SELECT ?', [1]);
  await assert.rejects(connection.query('SELECT * FROM nowhere.t'));
  await connection.end();
  const metrics = await (await fetch(`http://127.0.0.1:${server.statusPort}/metrics`)).text();
  assert.match(metrics, /^shoal_sql_query_seconds_count 5$/m);
  assert.match(metrics, /^shoal_sql_query_seconds_bucket\{le="\+Inf"\} 5$/m);
  assert.match(metrics, /^shoal_sql_query_seconds_sum 0\.\d+$/m);
  assert.match(metrics, /^shoal_sql_errors\{errno="1049"\} 1$/m);
});

test('SQL and the metrics show how the memory budget is divided among the components', async () => {
  const parts = [
    'block_cache',
    'columnar',
    'heap',
    'helpers',
    'other',
    'range_cache',
    'statements',
    'transfers',
    'write_buffers',
  ];
  const connection = await createConnection({ uri: server.url, rowsAsArray: true });
  const column = async (sql: string): Promise<unknown[]> => ((await connection.query(sql))[0] as unknown[]).flat();
  assert.deepEqual(
    await column('SELECT event_name FROM performance_schema.memory_summary_global_by_event_name ORDER BY 1'),
    parts.map((part) => `memory/shoal/${part}`),
  );
  const used = await column(
    "SELECT device_name FROM information_schema.cluster_load WHERE name = 'used-bytes' AND value > 0",
  );
  await connection.end();
  for (const part of ['heap', 'range_cache', 'other']) assert.ok(used.includes(part), part);
  const metrics = await (await fetch(`http://127.0.0.1:${server.statusPort}/metrics`)).text();
  // The data in transit has a limit, but nothing is set aside for it.
  const setAside = /^shoal_memory_limit_bytes\{(?!.*transfers).*\} (\d+)$/gm;
  const limits = [...metrics.matchAll(setAside)].map(([, bytes]) => Number(bytes));
  const budget = Number(/^shoal_memory_budget_bytes (\d+)$/m.exec(metrics)?.[1]);
  assert.equal(limits.length, parts.length - 1);
  assert.equal(Math.ceil((100 * limits.reduce((sum, bytes) => sum + bytes)) / budget), 100);
});

test('a second process on the same data directory is refused with the process id of the first', async () => {
  const { code, output } = await startOnceMore();
  assert.equal(code, 1);
  assert.match(output, /in use by another process/);
  assert.match(output, new RegExp(String(server.child.pid)));
});

test('a clean stop and a start on the same directory keep the data', async () => {
  const connection = await createConnection(server.url);
  await connection.query('CREATE DATABASE kept');
  await connection.query('CREATE TABLE kept.t (id INT PRIMARY KEY, v VARCHAR(10))');
  await connection.query("INSERT INTO kept.t VALUES (1, 'one')");
  await connection.end();
  const exited = once(server.child, 'exit');
  server.child.kill('SIGTERM');
  assert.deepEqual(await exited, [0, null]);

  server = await startServer({ dataDirectory });
  const again = await createConnection(server.url);
  const [rows] = await again.query('SELECT * FROM kept.t');
  assert.deepEqual(rows, [{ id: 1, v: 'one' }]);
  await again.end();
});

test('shutdown does not wait for statements that never finish', async () => {
  const [busy, asking] = [await createConnection(server.url), await createConnection(server.url)];
  for (const connection of [busy, asking]) connection.on('error', () => undefined);
  const endless = assert.rejects(busy.query("SELECT BENCHMARK(1000000000000, SHA2('a', 256))"));
  const running = `SELECT 1 FROM information_schema.processlist WHERE id = ${busy.threadId} AND command = 'Query'`;
  while ((await asking.query<RowDataPacket[]>(running))[0].length === 0);
  const exited = once(server.child, 'exit');
  server.child.kill('SIGTERM');
  assert.deepEqual(await exited, [0, null]);
  await endless;
  server = await startServer({ dataDirectory });
});

test('a directory of a newer format is refused', async () => {
  await server.kill();
  await writeFile(join(dataDirectory, 'STORE'), '{"format":999,"clusterId":1,"storeId":1}');
  const { code, output } = await startOnceMore();
  assert.equal(code, 1);
  assert.match(output, /format 999/);
  assert.match(output, /newer/);
});

test('a port in use is refused, and the error names the port', (context) =>
  withDirectory(async (directory) => {
    const occupant = createServer();
    context.after(() => occupant.close());
    occupant.listen(0, '127.0.0.1');
    await once(occupant, 'listening');
    const address = occupant.address();
    const port = address !== null && typeof address === 'object' ? address.port : 0;
    const { code, output } = await runToEnd([
      'start',
      '--data-dir',
      directory,
      '--sql-port',
      String(port),
      '--status-port',
      '0',
    ]);
    assert.equal(code, 1);
    assert.match(output, new RegExp(`port ${port} on 127\\.0\\.0\\.1 is already in use`));
  }));

test('a configuration error names the key, and changes no files', () =>
  withDirectory(async (directory) => {
    const file = join(directory, 'shoal.toml');
    await writeFile(file, '[server]\nsqlport = 1\n');
    const { code, output } = await runToEnd(['start', '--config', file, '--data-dir', join(directory, 'data')]);
    assert.equal(code, 1);
    assert.match(output, /unknown key server\.sqlport/);
    assert.deepEqual(await readdir(directory), ['shoal.toml']);
    const badPort = await runToEnd(['start', '--sql-port', '70000']);
    assert.equal(badPort.code, 1);
    assert.match(badPort.output, /0 to 65535/);
    const badFolder = await runToEnd(['start', '--memory', '--secure-file-priv', join(directory, 'none')]);
    assert.match(badFolder.output, /secure-file-priv: .*none: No such file or directory/);
    const badVariable = await runToEnd(['start'], { SHOAL_SERVER_PORT: '1' });
    assert.match(badVariable.output, /SHOAL_SERVER_PORT/);
  }));

test('an uncaught exception ends the server with one log record', async () => {
  const fault = "process.stdout.write = () => setImmediate(() => { throw new Error('planted'); })";
  const environment = { NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(fault)}` };
  const { code, output } = await runToEnd(['start', '--memory', '--sql-port', '0', '--status-port', '0'], environment);
  assert.equal(code, 1);
  const { level, err } = JSON.parse(output.trim().split('\n').at(-1) ?? '');
  assert.deepEqual([level, err.message], [60, 'planted']);
});
