/**
 * Runs the examples of the manual in an empty project with the package installed, each with its intended tool, and
 * checks the output that the manual promises.
 */

import { deepEqual } from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';

const run = promisify(execFile);

/** The other packages that the examples use. */
const TOOLS = {
  '@planetscale/database': '1.20.2',
  '@types/node': '20.19.43',
  'drizzle-orm': '0.45.4',
  esbuild: '0.28.2',
  jest: '30.5.2',
  'jest-environment-jsdom': '30.5.2',
  knex: '3.3.0',
  kysely: '0.28.21',
  mariadb: '3.5.6',
  mysql2: '3.27.0',
  react: '19.3.1',
  'react-dom': '19.3.1',
  typescript: '5.9.3',
  vitest: '3.2.4',
};

/** The large packages of docs/start/orms.md, which only the full run installs. */
const ORMS = {
  '@mikro-orm/core': '6.6.17',
  '@mikro-orm/mysql': '6.6.17',
  '@prisma/adapter-mariadb': '7.10.1',
  '@prisma/client': '7.10.1',
  prisma: '7.10.1',
  sequelize: '6.37.8',
  typeorm: '1.1.4',
};

export interface Example {
  readonly name: string;
  readonly text: string;
}

export function needsOrms({ name, text }: Example): boolean {
  return name.endsWith('.prisma') || Object.keys(ORMS).some((orm) => text.includes(`from '${orm}'`));
}

/** Blocks of a page that are files: JavaScript, and whatever names itself in its first line. */
export async function examplesOf(page: string): Promise<readonly Example[]> {
  const blocks = (await readFile(page, 'utf8')).matchAll(/^```(js|sql|prisma)\n([\s\S]*?)^```$/gm);
  return [...blocks].flatMap(([, language, text = ''], i) => {
    const name = /^(?:\/\/|--) (\S+\.\w+)\n/.exec(text)?.[1];
    if (name === undefined && language !== 'js') return [];
    return [{ name: name ?? `example-${i}.mjs`, text }];
  });
}

async function install(versions: object, directory: string, environment: NodeJS.ProcessEnv): Promise<void> {
  const packages = Object.entries(versions).map(([name, version]) => `${name}@${version}`);
  await run('npm', ['install', '--save-dev', '--ignore-scripts', ...packages], { cwd: directory, env: environment });
}

export const installTools = install.bind(undefined, TOOLS);
export const installOrms = install.bind(undefined, ORMS);

/** Prisma would otherwise download its schema engine, which `generate` does not use, and report its usage. */
const OFFLINE_PRISMA = { PRISMA_SCHEMA_ENGINE_BINARY: process.execPath, CHECKPOINT_DISABLE: '1' };

function commandOf(name: string): readonly string[] | undefined {
  if (name.endsWith('.prisma')) return ['npx', 'prisma', 'generate'];
  if (name.startsWith('vitest.')) return ['npx', 'vitest', 'run', name];
  if (name.startsWith('jest.')) return ['npx', 'jest', '--testMatch', `**/${name}`];
  if (name.endsWith('.test.mjs')) return ['node', '--test', name];
  return name.endsWith('.mjs') ? ['node', name] : undefined;
}

/** Undefined for files that others use. Rejects when the example fails, or prints something else than it says. */
export function exampleRun(
  directory: string,
  { name, text }: Example,
  environment: NodeJS.ProcessEnv,
): (() => Promise<void>) | undefined {
  const [command, ...args] = commandOf(name) ?? [];
  if (command === undefined) return undefined;
  return async () => {
    const { stdout } = await run(command, args, { cwd: directory, env: { ...environment, ...OFFLINE_PRISMA } });
    const promised = [...text.matchAll(/^console\.log\(.*\) \/\/ (.*)$/gm)].map(([, line]) => line);
    if (promised.length > 0) deepEqual(stdout.trimEnd().split('\n'), promised);
  };
}

export async function writeExamples(directory: string, examples: readonly Example[]): Promise<void> {
  for (const { name, text } of examples) await writeFile(join(directory, name), text);
}

const TYPED = `
import { type Fault, prepared, type Session, Shoal, Snapshot, SqlError } from 'shoal'
import { migrate } from 'shoal/drizzle'
import { useLive } from 'shoal/react'

const fault: Fault = 'deadlock'
async function use(session: Session): Promise<number> {
  const { rows } = await session.query<{ readonly n: number }>('SELECT 1 AS n')
  // @ts-expect-error: a row has what was said, no more.
  rows[0]?.other
  return rows[0]?.n ?? 0
}
export async function others(db: Shoal): Promise<unknown[] | string | undefined> {
  const { rows, fields } = await db.sql<{ readonly n: number }>\`SELECT \${1} AS n\`
  const arrays = await db.query('SELECT ?, ?', [rows[0]?.n, fields[0]?.name], { rowMode: 'array' })
  return db.run('').then(() => arrays.rows[0], (error) => (error instanceof SqlError ? error.code : undefined))
}
export const live = (db: Shoal) => db.live<{ readonly n: number }>('SELECT 1 AS n').subscribe(({ rows }) => rows[0]?.n)
export const useCount = (db: Promise<Shoal>): number | undefined => useLive<{ n: number }>(db, 'SELECT 1 AS n').rows[0]?.n
export const migrated = (db: Shoal): Promise<void> => migrate(db, (path) => fetch(path))
export const fresh = prepared(async (db: Shoal) => use(await db.session()), { files: ['a'] })
export const later = Snapshot.load('x').then((from) => Shoal.create({ from })).then((db) => db.faults.next(fault))
`;

const TYPED_WITH_DRIVER = `
import { Client } from '@planetscale/database'
import type { Shoal } from 'shoal'

export const overHttp = (db: Shoal) => new Client({ url: 'http://root@localhost', fetch: db.fetch })
`;

/** Shoal's types must not need the DOM library. Those of PlanetScale's driver do. */
const TYPED_PROGRAMS = [
  { name: 'typed', text: TYPED, lib: 'es2022,esnext.disposable' },
  { name: 'typed-with-driver', text: TYPED_WITH_DRIVER, lib: 'es2022,esnext.disposable,dom' },
];

/** The types, as strict programs of both kinds see them. */
export async function checkTypes(directory: string, environment: NodeJS.ProcessEnv): Promise<void> {
  const flags = ['--noEmit', '--strict', '--module', 'nodenext', '--target', 'es2022', '--types', 'node'];
  for (const { name, text, lib } of TYPED_PROGRAMS) {
    const files = [`${name}.mts`, `${name}.cts`];
    for (const file of files) await writeFile(join(directory, file), text);
    await run('npx', ['tsc', ...flags, '--lib', lib, ...files], { cwd: directory, env: environment });
  }
}
