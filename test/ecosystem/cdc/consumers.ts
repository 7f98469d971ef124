/**
 * The list of CDC consumers, with their requirements and their known faults against any server. The programs are in
 * `programs/`.
 */

import { join } from 'node:path';
import { folders } from '../clients/folders.ts';
import type { Needs } from '../tools.ts';
import type { ConsumerKind } from './consumer.ts';
import { mariadbReplica, replicaOfOwnLog } from './mariadb-replica.ts';
import { newerReplica, replicaByGtid, replicaByPosition } from './mysql-replica.ts';
import { mysqlbinlog } from './mysqlbinlog.ts';
import { startProgram } from './program-consumer.ts';

const programs = join(folders.sources, '..', 'cdc', 'programs');
const JVM = ['-Xmx400m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', '-Duser.timezone=UTC'] as const;
/** Flink copies objects of the JDK's own classes. */
const OPENED = ['java.lang', 'java.util'].map((name) => `--add-opens=java.base/${name}=ALL-UNNAMED`);

interface JavaProgram {
  readonly needs: Needs;
  readonly command: readonly [string, ...string[]];
}

/** A class in a folder of its own, with what it shares with others. */
function java(folder: string, className: string, helpers: readonly string[] = ['Changes']): JavaProgram {
  const [sources, cache] = [join(programs, folder), join(folders.cache, `cdc-${folder}`)];
  const shared = helpers.map((name) => `${name}.java`).join(' ');
  return {
    needs: {
      tools: ['mvn', 'javac', 'java'],
      prepare: [`bash ${join(programs, 'build-java.sh')} ${sources} ${cache} ${shared}`],
    },
    command: ['java', ...JVM, ...OPENED, '-cp', `@${join(cache, 'classpath')}`, className],
  };
}

const TYPED = 'gives JSON as text, which has no decimals, days and times';
const debezium = java('debezium', 'Debezium', ['Changes', 'ConnectRows']);
const flink = java('flink', 'Flink', ['Changes', 'ConnectRows']);
const canal = java('canal', 'Canal');
const binlogConnector = java('binlog-connector', 'BinlogConnector');

const python = join(folders.cache, 'python', 'bin', 'python');
const zongjiFolder = join(folders.cache, 'cdc-zongji');
const goCanal = join(folders.cache, 'cdc-go-canal');
const NEGATIVE_TIME = 'reads some negative times wrongly';

export const consumerKinds: readonly ConsumerKind[] = [
  replicaByGtid,
  {
    name: 'debezium',
    needs: debezium.needs,
    takesSnapshot: true,
    faults: {
      'followed.documents.typed': TYPED,
      'followed.oddities.zero_day': 'reads a day that does not exist as NULL',
      'followed.rich': 'leaves views out',
    },
    start: (around) => startProgram({ name: 'debezium', command: debezium.command, keepsPosition: true }, around),
  },
  {
    name: 'canal',
    needs: canal.needs,
    faults: {
      'followed.documents.typed': TYPED,
      'followed.rich': 'leaves views out',
      'followed.oddities.latin': 'reads all texts by one character set',
    },
    start: (around) => startProgram({ name: 'canal', command: canal.command }, around),
  },
  {
    name: 'flink',
    needs: flink.needs,
    takesSnapshot: true,
    dividesTransactions: true,
    faults: {
      'followed.documents.typed': TYPED,
      'followed.oddities.negative_time': NEGATIVE_TIME,
      'followed.oddities.zero_day': 'reads a day that does not exist as NULL',
      'followed_briefly.t': 'does not tell of DROP DATABASE',
    },
    start: (around) => startProgram({ name: 'flink', command: flink.command }, around),
  },
  replicaByPosition,
  newerReplica,
  mysqlbinlog,
  mariadbReplica,
  replicaOfOwnLog,
  {
    name: 'binlog-connector',
    needs: binlogConnector.needs,
    faults: {
      'followed.documents.typed': TYPED,
      'followed.oddities.negative_time': NEGATIVE_TIME,
      'followed.oddities.ancient_day': 'counts days before 1582 by the Julian calendar',
      'followed.oddities.zero_day': 'reads a day that does not exist as NULL',
    },
    start: (around) => startProgram({ name: 'binlog-connector', command: binlogConnector.command }, around),
  },
  {
    name: 'python',
    needs: {
      tools: ['python3'],
      prepare: [
        `[ -e ${python} ] || python3 -m venv ${join(folders.cache, 'python')}`,
        `${python} -m pip install --quiet --disable-pip-version-check mysql-replication==1.0.17 pymysql==1.2.4 cryptography`,
      ],
    },
    faults: {
      'followed.documents.typed': TYPED,
      'followed.documents.nothing': "does not tell JSON's null from NULL",
      'followed.oddities.negative_time': NEGATIVE_TIME,
      'followed.oddities.zero_day': 'reads a day that does not exist as NULL',
      'followed.oddities.empty_set': 'does not tell an empty SET from NULL',
    },
    start: (around) =>
      startProgram({ name: 'python', command: [python, join(programs, 'python-replication.py')] }, around),
  },
  {
    name: 'zongji',
    needs: {
      tools: ['npm'],
      prepare: [
        `[ -e ${zongjiFolder} ] || npm install --silent --no-audit --no-fund --prefix ${zongjiFolder} @vlasky/zongji@0.9.0`,
      ],
    },
    faults: { 'followed.documents.typed': TYPED, 'followed.oddities.negative_time': NEGATIVE_TIME },
    start: (around) => {
      const program = join(import.meta.dirname, 'programs', 'zongji.js');
      return startProgram({ name: 'zongji', command: ['node', program, join(zongjiFolder, 'node_modules')] }, around);
    },
  },
  {
    name: 'go-canal',
    needs: { tools: ['go'], prepare: [`cd ${join(programs, 'go-canal')} && go build -o ${goCanal} .`] },
    readsDefinitionsLate: true,
    faults: {
      'followed.documents.typed': TYPED,
      'followed.rich': 'leaves views out',
      'followed_briefly.t': 'does not tell of DROP DATABASE',
    },
    start: (around) => startProgram({ name: 'go-canal', command: [goCanal] }, around),
  },
];
