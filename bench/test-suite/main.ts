/**
 * `npm run bench -- test-suite [--json] [--rounds 1] [--apps basic,queries] [--peer URL]`
 *
 * Times a part of Django's own test suite on Shoal and on MySQL, including the creation and removal of its databases.
 * Shoal is newly started, as in a project's CI job. The servers take turns, and the tests must pass on both.
 * Python comes from conda-forge, and Django's source distribution, which contains the tests, from PyPI.
 */

import { execFile } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs, promisify } from 'node:util';
import { folders } from '../../test/ecosystem/clients/folders.ts';
import { prepareAll } from '../../test/ecosystem/tools.ts';
import { condaFolder } from '../../test/support/conda.ts';
import { costOf, median, withServers } from '../oltp/side-by-side.ts';
import type { Target } from '../oltp/sysbench.ts';

const DJANGO_VERSION = '5.2.20';
const PYTHON_PACKAGES = ['python=3.13', 'pip', 'mysqlclient', 'asgiref', 'sqlparse'];
/** They cover queries, writes, savepoints, introspection and schema changes. */
const APPS = [
  'aggregation annotations basic bulk_create delete expressions get_or_create introspection lookup many_to_many',
  'many_to_one model_inheritance one_to_one prefetch_related queries schema select_related transactions update',
].flatMap((line) => line.split(' '));
const MAX_OUTPUT_BYTES = 64 << 20;

interface Installation {
  readonly python: string;
  readonly source: string;
}

interface Run {
  readonly tests: number;
  readonly seconds: number;
  readonly serverCpuSeconds: number;
}

async function install(): Promise<Installation> {
  const python = join(condaFolder(PYTHON_PACKAGES), 'bin', 'python');
  const name = `django-${DJANGO_VERSION}`;
  const download = `${python} -m pip download --quiet --disable-pip-version-check --no-deps --no-binary django`;
  const prepare = [`[ -d ${name} ] || { ${download} django==${DJANGO_VERSION} && tar -xzf ${name}.tar.gz; }`];
  mkdirSync(folders.cache, { recursive: true });
  const [missing] = await Promise.all(prepareAll([{ tools: ['tar'], prepare }], folders.cache));
  if (missing !== undefined) throw new Error(missing);
  return { python, source: join(folders.cache, name) };
}

/** Returns the name of a new settings module. Django's tests need two databases. */
function writeSettings(source: string, { host, port }: Target): string {
  const database = (NAME: string) => ({
    ENGINE: 'django.db.backends.mysql',
    HOST: host,
    PORT: port,
    USER: 'root',
    NAME,
    OPTIONS: { ssl_mode: 'DISABLED' },
  });
  const settings = [
    `DATABASES = ${JSON.stringify({ default: database('django_default'), other: database('django_other') })}`,
    'DEFAULT_AUTO_FIELD = "django.db.models.AutoField"',
    'PASSWORD_HASHERS = ["django.contrib.auth.hashers.MD5PasswordHasher"]',
    'SECRET_KEY = "benchmark"',
    'USE_TZ = False',
  ];
  const name = `settings_${port}`;
  writeFileSync(join(source, 'tests', `${name}.py`), `${settings.join('\n')}\n`);
  return name;
}

/** Throws if a test fails. */
async function runTests({ python, source }: Installation, target: Target, apps: readonly string[]): Promise<Run> {
  const words = ['runtests.py', '--noinput', '--parallel=1', `--settings=${writeSettings(source, target)}`, ...apps];
  const options = {
    cwd: join(source, 'tests'),
    env: { ...process.env, PYTHONPATH: source },
    maxBuffer: MAX_OUTPUT_BYTES,
  };
  const { value, seconds, cpuMicros } = await costOf(target, () => promisify(execFile)(python, words, options));
  return { tests: Number(/^Ran (\d+) test/m.exec(value.stderr)?.[1]), seconds, serverCpuSeconds: cpuMicros / 1e6 };
}

export async function runTestSuite(argv: readonly string[]): Promise<number> {
  const { values: flags } = parseArgs({
    args: [...argv],
    options: {
      json: { type: 'boolean', default: false },
      rounds: { type: 'string', default: '1' },
      apps: { type: 'string' },
      peer: { type: 'string' },
    },
  });
  const apps = flags.apps?.split(',') ?? APPS;
  const django = await install();
  // Otherwise the first server's run would include the compilation of Django to bytecode.
  await promisify(execFile)(django.python, ['-m', 'compileall', '-q', 'django', ...apps.map((app) => `tests/${app}`)], {
    cwd: django.source,
  });
  const rounds: { readonly shoal: Run; readonly peer: Run }[] = [];
  for (let round = 0; round < Number(flags.rounds); round++) {
    await withServers(flags.peer, async (shoal, peer) => {
      rounds.push({ shoal: await runTests(django, shoal, apps), peer: await runTests(django, peer, apps) });
    });
  }
  if (flags.json) console.log(JSON.stringify(rounds));
  else {
    console.log(`${rounds[0]?.shoal.tests} tests of Django ${DJANGO_VERSION}`);
    for (const [name, field] of [
      ['Elapsed time', 'seconds'],
      ['Server CPU', 'serverCpuSeconds'],
    ] as const) {
      const ratio = median(rounds.map(({ shoal, peer }) => shoal[field] / peer[field])).toFixed(2);
      const list = (side: 'shoal' | 'peer'): string => rounds.map((run) => run[side][field].toFixed(1)).join(' ');
      console.log(`${name.padEnd(13)} ${ratio}×; seconds by round: Shoal ${list('shoal')}, MySQL ${list('peer')}`);
    }
  }
  return 0;
}
