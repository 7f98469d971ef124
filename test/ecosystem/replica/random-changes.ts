/** The fuzzer's tables, DML and ALTER TABLE statements on the source. Whatever the source accepts, the replica must follow. */

import type { Connection, RowDataPacket } from 'mysql2/promise';
import { Alterations } from '../../fuzz/alterations.ts';
import { Changes } from '../../fuzz/changes.ts';
import { Choices } from '../../fuzz/choices.ts';
import { Expressions } from '../../fuzz/expressions.ts';
import { print } from '../../fuzz/piece.ts';
import { randomTable } from '../../fuzz/tables.ts';
import { type AttachedReplica, connect } from './attached-replica.ts';

/** One column in this many has a rare type. */
const ODDNESS = 5;
const FIRST_CHANGES = 30;
const ALTERATIONS = 10;
const CHANGES_PER_ALTERATION = 3;
const INTERNAL_ERROR = 1105;
const ZONES = ['SYSTEM', '+09:00', '-03:30'];
/** How the table differs from the fuzzer's. Without a key, a replica finds rows by all of their values. */
const VARIANTS = ['COMMENT "plain"', 'DROP PRIMARY KEY', 'ENGINE=MyISAM', 'PARTITION BY HASH (id) PARTITIONS 3'];

/** Returns whether the source accepted the statement. */
export async function attempt(connection: Connection, sql: string): Promise<boolean> {
  try {
    await connection.query(sql);
    return true;
  } catch (error) {
    const { errno = INTERNAL_ERROR, message } = error as { errno?: number; message: string };
    if (errno === INTERNAL_ERROR || errno < 0) throw new Error(`${message}\n  in ${sql}`);
    return false;
  }
}

/** One table, in a database of its own. Throws what is wrong, with the DDL that led there. */
export async function runRandomChanges(
  seed: number,
  sourcePort: number,
  replica: AttachedReplica,
  database: string,
): Promise<void> {
  const choices = new Choices(seed);
  const options = { oddness: ODDNESS, zone: choices.of(ZONES) };
  const table = randomTable('r1', choices, options);
  const changes = new Changes(choices, new Expressions(choices, ODDNESS), [table]);
  const alterations = new Alterations(choices, options, table);
  const connection = await connect(sourcePort);
  const definitions = [
    `SET shoal_strict_compatibility = ON, time_zone = '${options.zone}'${choices.once(2) ? ", sql_mode = ''" : ''}`,
    table.definition,
  ];
  const change = async (count: number): Promise<void> => {
    for (let i = 0; i < count; i++) await attempt(connection, print(changes.next().sql));
  };
  const define = async (sql: string): Promise<void> => {
    if (!(await attempt(connection, sql))) return;
    definitions.push(sql);
    await replica.verify(database);
  };
  try {
    for (const sql of [`CREATE DATABASE ${database}`, `USE ${database}`, ...definitions]) await connection.query(sql);
    await change(FIRST_CHANGES);
    await define(`ALTER TABLE r1 ${choices.of(VARIANTS)}`);
    for (let i = 0; i < ALTERATIONS; i++) {
      const [columns] = await connection.query<RowDataPacket[]>('SHOW COLUMNS FROM r1');
      await define(alterations.next(columns.map((column) => column['Field'])));
      await change(CHANGES_PER_ALTERATION);
    }
    await connection.query('DELETE FROM r1 WHERE id % 2');
    await replica.verify(database);
  } catch (error) {
    throw new Error(`${error instanceof Error ? error.message : error}\n  after ${definitions.join(';\n        ')}`);
  } finally {
    await connection.end();
  }
}
