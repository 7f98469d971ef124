/** The container's entrypoint, with a stand-in for `shoal` that prints the init script. A real database then runs the script. */

import { deepEqual, match, rejects } from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { promisify } from 'node:util';
import { createConnection } from 'mysql2/promise';
import { Shoal } from '../../embedded/index.ts';
import { POSIX_ONLY } from '../support/platform.ts';

const ENTRYPOINT = join(import.meta.dirname, '..', '..', '..', 'scripts', 'docker-entrypoint.sh');

let directory: string;

before(async () => {
  directory = await mkdtemp(join(tmpdir(), 'shoal-entrypoint-'));
  await writeFile(join(directory, 'shoal'), '#!/bin/sh\ncat "$SHOAL_SERVER_INIT"\n', { mode: 0o755 });
});

after(() => rm(directory, { recursive: true }));

function start(variables: Record<string, string>): Promise<{ readonly stdout: string; readonly stderr: string }> {
  const env = { PATH: `${directory}:${process.env['PATH']}`, TMPDIR: directory, ...variables };
  return promisify(execFile)('sh', [ENTRYPOINT, 'start'], { env, cwd: directory });
}

test(
  'the Docker entrypoint reads passwords from files, and grants MYSQL_USER access only to MYSQL_DATABASE',
  POSIX_ONLY,
  async () => {
    const password = String.raw`it's a\b`;
    const file = join(directory, 'secret');
    await writeFile(file, `${password}\n`);
    const variables = { MYSQL_ROOT_PASSWORD_FILE: file, MYSQL_PASSWORD_FILE: file, MYSQL_USER: 'app' };
    await using db = await Shoal.create();
    await db.run(`CREATE DATABASE myxapp; ${(await start({ ...variables, MYSQL_DATABASE: 'my_app' })).stdout}`);
    await (await createConnection({ ...db.mysql2, password })).end();
    const app = await createConnection({ ...db.mysql2, user: 'app', password, database: 'my_app' });
    await rejects(app.query('USE myxapp'), { errno: 1044 });
    await app.end();
    await rejects(start({ ...variables, MYSQL_PASSWORD: 'x' }), /both MYSQL_PASSWORD and MYSQL_PASSWORD_FILE are set/);
    await rejects(start({ MYSQL_ROOT_PASSWORD_FILE: join(directory, 'absent') }), /absent/);
  },
);

test('root may have no password, or a generated one', POSIX_ONLY, async () => {
  const empty = await start({ MYSQL_ALLOW_EMPTY_PASSWORD: 'yes', MYSQL_ROOT_HOST: '10.%' });
  match(empty.stderr, /no account can log in from outside this container/);
  await using db = await Shoal.create();
  await db.run(empty.stdout);
  const { rows } = await db.query("SELECT host FROM mysql.user WHERE user = 'root' ORDER BY 1");
  deepEqual(rows.flatMap(Object.values), ['10.%', 'localhost']);
  const { stdout, stderr } = await start({ MYSQL_RANDOM_ROOT_PASSWORD: 'yes' });
  match(stderr, /GENERATED ROOT PASSWORD: \S{32}\n/);
  await db.run(stdout);
  await (await createConnection({ ...db.mysql2, password: stderr.trim().slice(-32) })).end();
});
