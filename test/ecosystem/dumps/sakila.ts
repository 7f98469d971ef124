/**
 * Dumps MySQL's Sakila sample database from Shoal with common tools, loads it into Shoal and into MySQL, and compares
 * tables, views, routines, triggers and an event. Sakila's two files are not in this repository. `DUMPS_SAKILA` names
 * their directory; the default is the external test data.
 */

import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { externalData, hasExternalData } from '../../support/external-data.ts';
import { answersOf, compare, type Portrait, portraitOf } from './portrait.ts';
import { FOR_MYSQL, install, run, type Server } from './programs.ts';

const SOURCE = 'sakila';
const COPY = 'sakila_copy';

/** Adds what Sakila lacks: an event, and triggers whose order differs from that of their names. */
const ADDITIONS = `USE ${SOURCE};
CREATE TRIGGER trimmed BEFORE INSERT ON category FOR EACH ROW SET NEW.name = TRIM(NEW.name);
CREATE TRIGGER shortened BEFORE INSERT ON category FOR EACH ROW SET NEW.name = LEFT(NEW.name, 20);
CREATE EVENT tidy ON SCHEDULE EVERY 1 DAY STARTS '2030-01-01 00:00:00' DISABLE COMMENT 'daily' DO DELETE FROM staff WHERE 0;`;

/** Each routine at work; the report is about the month before. */
const CALLS = [
  "SELECT customer_id, get_customer_balance(customer_id, '2005-09-01') AS b FROM customer WHERE customer_id < 12 ORDER BY 1",
  'SELECT inventory_id, inventory_in_stock(inventory_id) AS i FROM inventory WHERE inventory_id < 24 ORDER BY 1',
  'SELECT inventory_id, inventory_held_by_customer(inventory_id) AS h FROM inventory WHERE inventory_id < 24 ORDER BY 1',
  'CALL film_in_stock(1, 1, @n); SELECT @n',
  'CALL film_not_in_stock(2, 2, @n); SELECT @n',
  "SET timestamp = UNIX_TIMESTAMP('2005-09-05'); CALL rewards_report(7, 60, @n); SET timestamp = DEFAULT; SELECT @n",
];

interface Way {
  readonly name: string;
  readonly program: string;
  /** The tables to dump. If absent, the whole database is dumped. */
  readonly tables?: readonly string[];
  /** Returns the part of the database's contents that these tools preserve. */
  carried?(portrait: Portrait): Portrait;
  carry(from: Server, to: Server): void;
}

const PROGRAMS = ['--routines', '--triggers', '--events'];

function inOneFile(program: string, options: readonly string[], client: string, ...clientOptions: string[]): Way {
  return {
    name: [program, ...options, 'into', client, ...clientOptions].join(' '),
    program,
    carry: (from, to) => {
      run(client, to, [...clientOptions, COPY], run(program, from, [...options, SOURCE]));
    },
  };
}

/**
 * mydumper 0.10 mistakes a column with DEFAULT CURRENT_TIMESTAMP for a generated one, because MySQL 8 reports
 * DEFAULT_GENERATED, and omits it. The loaded rows get the load time, which also affects the report. For stored
 * programs it omits sql_mode and the time zone, and adds trailing spaces to their lines.
 */
function withoutLosses(portrait: Portrait): Portrait {
  const kept = [...portrait].filter(([name]) => !/^times of|rewards_report\(/.test(name));
  return new Map(
    kept.map(([name, text]) => [name, text.replace(/^(sql_mode|time_zone): .*/gm, '').replaceAll('; \n', ';\n')]),
  );
}

function inManyFiles(options: readonly string[], tables?: readonly string[]): Way {
  const regex = tables === undefined ? [] : [`--regex=^${SOURCE}\\.(${tables.join('|')})$`];
  return {
    name: ['mydumper', ...options, ...regex, 'into myloader'].join(' '),
    program: 'mydumper',
    ...(tables === undefined ? {} : { tables }),
    carried: withoutLosses,
    carry: (from, to) => {
      const folder = mkdtempSync(join(tmpdir(), 'shoal-mydumper-'));
      try {
        run('mydumper', from, [...options, ...regex, `--database=${SOURCE}`, `--outputdir=${folder}`]);
        run('myloader', to, [
          '--enable-binlog',
          `--source-db=${SOURCE}`,
          `--database=${COPY}`,
          `--directory=${folder}`,
        ]);
      } finally {
        rmSync(folder, { recursive: true });
      }
    },
  };
}

const WAYS: readonly Way[] = [
  inOneFile('mysqldump', [...FOR_MYSQL, ...PROGRAMS], 'mysql'),
  inOneFile('mariadb-dump', ['--single-transaction', ...PROGRAMS], 'mariadb', '--comments'),
  inManyFiles(PROGRAMS),
  inManyFiles(
    ['--trx-consistency-only', '--threads=4', '--rows=500', '--compress'],
    ['actor', 'film', 'film_actor', 'language'],
  ),
];

async function look({ connection }: Server, database: string, isWhole = true): Promise<Portrait> {
  const found = await portraitOf(connection, database, (column) => column === 'last_update');
  return isWhole ? new Map([...found, ...(await answersOf(connection, CALLS))]) : found;
}

async function check(source: Portrait, from: Server, to: Server, way: Way): Promise<void> {
  const { tables, carried = (portrait) => portrait } = way;
  const isWanted = (name: string): boolean => tables?.includes(name.split(' ').at(-1) ?? '') ?? true;
  await to.connection.query(`DROP DATABASE IF EXISTS ${COPY}; CREATE DATABASE ${COPY}`);
  way.carry(from, to);
  const copy = await look(to, COPY, tables === undefined);
  compare(carried(new Map([...source].filter(([name]) => isWanted(name)))), carried(copy));
}

/** `report` runs one check and counts its result. Prints a notice if something is missing. */
export async function carrySakila(
  own: Server,
  mySql: Server,
  report: (name: string, from: Server, to: Server, work: () => Promise<void>) => Promise<void>,
): Promise<void> {
  const folder = process.env['DUMPS_SAKILA'] ?? (hasExternalData ? externalData('data') : undefined);
  if (folder === undefined) {
    console.log('skipped: Sakila, because neither DUMPS_SAKILA nor EXTERNAL_TEST_DATA is set');
    return;
  }
  const files = ['sakila-schema.sql', 'sakila-data.sql'].map((name) => join(folder, name));
  const texts = [...files.map((name) => readFileSync(name)), Buffer.from(ADDITIONS)];
  let source = undefined as Portrait | undefined;
  await report('Sakila as it is published', mySql, own, async () => {
    for (const server of [own, mySql]) {
      for (const text of texts) run('mysql', server, ['--default-character-set=utf8mb4'], text);
    }
    source = await look(own, SOURCE);
    compare(await look(mySql, SOURCE), source);
  });
  const original = source;
  if (original === undefined) return;
  const lacksMydumper = install('mydumper', 'mydumper');
  for (const way of WAYS) {
    if (way.program === 'mydumper' && lacksMydumper !== undefined) {
      console.log(`${way.name}: not run, ${lacksMydumper}`);
      continue;
    }
    for (const to of [own, mySql]) await report(`Sakila by ${way.name}`, own, to, () => check(original, own, to, way));
  }
}
