/** The requirements and command line of each ORM program. The port and database are appended to the command. */

import { join } from 'node:path';
import type { Needs } from '../tools.ts';

export interface Program extends Needs {
  readonly name: string;
  readonly run: readonly [string, ...string[]];
  /** Set if the program also gets Shoal's HTTP port, as its last argument. */
  readonly usesHttp?: true;
}

const HTTP_DRIVER = '@planetscale/database@1.20.2';
const NODE_PACKAGES = [
  'mysql2@3.27.0',
  'drizzle-orm@0.45.4',
  'drizzle-kit@0.31.11',
  'knex@3.3.0',
  'kysely@0.29.10',
  'sequelize@6.37.8',
  'typeorm@1.1.4',
  'reflect-metadata@0.2.2',
  HTTP_DRIVER,
  'kysely-planetscale@1.7.1',
];
/** In a folder of their own, as they are larger than all others together. */
const PRISMA_PACKAGES = [
  'prisma@7.10.1',
  '@prisma/client@7.10.1',
  '@prisma/adapter-mariadb@7.10.1',
  // This adapter has no release 7.10.1.
  '@prisma/adapter-planetscale@7.10.0',
  HTTP_DRIVER,
  'esbuild@0.28.2',
];
const PYTHON_PACKAGES = [
  'django==5.2.20',
  'sqlalchemy==2.1.11',
  'alembic==1.21.0',
  'mysqlclient==2.3.2',
  'pymysql==1.2.4',
];

const NPM_FOLDERS = { 'orm-node': NODE_PACKAGES, 'orm-prisma': PRISMA_PACKAGES };
type NpmFolder = keyof typeof NPM_FOLDERS;

/** Returns how to install the npm packages of a folder in `cache`. */
export function npmPackages(folder: NpmFolder, cache: string): Needs {
  const path = join(cache, folder);
  const list = NPM_FOLDERS[folder].join(' ');
  const install = `npm install --silent --no-audit --no-fund --ignore-scripts --prefix ${path} ${list}`;
  // The file `whole` lists the packages of the last complete install, so an interrupted or outdated one is repeated.
  const update = `grep -qsxF '${list}' whole || { rm -f whole && ${install} && echo '${list}' > whole; }`;
  return { tools: ['npm'], prepare: [`mkdir -p ${path} && cd ${path} && { ${update}; }`] };
}

/** `sources` is this folder, `cache` the one that keeps what was fetched. */
export function ormPrograms(sources: string, cache: string): readonly Program[] {
  const node = (name: string, folder: NpmFolder): Program => ({
    name,
    ...npmPackages(folder, cache),
    run: [process.execPath, join(sources, 'node', `${name}.mjs`), join(cache, folder)],
  });
  const overHttp = (program: Program): Program => ({ ...program, usesHttp: true });
  const interpreter = join(cache, 'python', 'bin', 'python');
  const python = (name: string): Program => ({
    name,
    tools: ['python3', 'gcc'],
    debian: ['default-libmysqlclient-dev', 'pkg-config'],
    prepare: [
      `[ -e ${interpreter} ] || python3 -m venv ${join(cache, 'python')}`,
      `${interpreter} -m pip install --quiet --disable-pip-version-check ${PYTHON_PACKAGES.join(' ')}`,
    ],
    run: [interpreter, join(sources, 'python', `${name}.py`)],
  });
  const gorm = join(cache, 'orm-gorm');
  return [
    ...['drizzle', 'knex', 'kysely', 'sequelize', 'typeorm'].map((name) => node(name, 'orm-node')),
    ...['sqlalchemy', 'django'].map(python),
    { name: 'gorm', tools: ['go'], prepare: [`cd ${join(sources, 'go')} && go build -o ${gorm} .`], run: [gorm] },
    node('prisma', 'orm-prisma'),
    ...['drizzle-http', 'kysely-http'].map((name) => overHttp(node(name, 'orm-node'))),
    overHttp(node('prisma-http', 'orm-prisma')),
  ];
}
