/** The random statements of the locks scenario, each with a description of the rows that its result implies. */

import type { Random } from '../../../base/index.ts';
import { SqlError } from '../../../engine/index.ts';
import type { ClientSession } from '../../../sql/index.ts';
import { query } from '../binlog/tables.ts';
import type { Row, Statement } from '../check/serializability.ts';
import type { LockMode, StatementLocks } from './exclusion.ts';

export const KEYS = 16;
export const SLOTS = 12;
const DUPLICATE_KEY = 1062;
const NO_PARENT = 1452;

type Result = Pick<Statement, 'allows' | 'writes'> & { readonly locks?: StatementLocks };

export interface PlannedStatement {
  readonly text: string;
  run(session: ClientSession): Promise<Result>;
  /** For a write: what holds if it took effect, although its response was lost. */
  readonly unanswered?: Statement['allows'];
}

interface Condition {
  readonly text: string;
  readonly hint: string;
  /** The keys that the condition names, which are locked also if they have no row. */
  readonly keys: readonly number[];
  matches(key: number, row: Row | undefined): boolean;
}

function conditionOf(random: Random): Condition {
  const [dice, id, slot, width] = [random.below(5), random.below(KEYS), random.below(SLOTS), random.below(5)];
  const condition = (text: string, test: (key: number, row: Row) => boolean, hint = ''): Condition => ({
    text,
    hint,
    keys: dice < 4 ? Array.from({ length: dice < 2 ? 1 : width + 1 }, (_, i) => id + i) : [],
    matches: (key, row) => row !== undefined && test(key, row),
  });
  if (dice < 2) return condition(`id = ${id}`, (key) => key === id);
  if (dice < 4) return condition(`id BETWEEN ${id} AND ${id + width}`, (key) => key >= id && key <= id + width);
  const last = slot + (width % 3);
  const isInSlots = (_: number, row: Row): boolean => row.slot >= slot && row.slot <= last;
  // No index serves this form, so the statement scans rows that it does not match.
  if (id % 2 === 0) return condition(`slot + 0 BETWEEN ${slot} AND ${last}`, isInSlots);
  return condition(`slot BETWEEN ${slot} AND ${last}`, isInSlots, 'FORCE INDEX (by_slot)');
}

/** Returns a read of `items`. `clause` makes it lock, unless the isolation level does. */
export function readOf(random: Random, id: number, clause: string): PlannedStatement {
  const dice = random.below(8);
  if (dice === 0) return childOf(random, id);
  const { text: where, hint, keys, matches } = conditionOf(random);
  const limit = dice === 2 ? 1 + random.below(2) : undefined;
  const isDescending = random.below(2) === 0;
  const order = limit === undefined ? '' : `ORDER BY id ${isDescending ? 'DESC' : ''} LIMIT ${limit}`;
  const text =
    dice === 1
      ? `INSERT INTO copies SELECT ${id}, id, writer FROM items ${hint} WHERE ${where}`
      : `SELECT id, writer FROM items ${hint} WHERE ${where} ${order} ${clause}`;
  const run = async (session: ClientSession): Promise<Result> => {
    const answer = await query(session, text);
    const { resultRows } =
      dice === 1 ? await query(session, `SELECT id, writer FROM copies WHERE statement = ${id}`) : answer;
    const found = new Map(resultRows.map(([key, writer]) => [Number(key), Number(writer)]));
    const last = found.size === limit ? Number(resultRows.at(-1)?.[0]) : undefined;
    const isBeyond = (key: number): boolean => last !== undefined && (isDescending ? key < last : key > last);
    const allows = (key: number, row: Row | undefined): boolean =>
      found.has(key) ? matches(key, row) && row?.writer === found.get(key) : isBeyond(key) || !matches(key, row);
    const locks = new Map<number, LockMode>(keys.filter((key) => !isBeyond(key)).map((key) => [key, 'gap']));
    for (const key of found.keys()) locks.set(key, dice !== 1 && clause === 'FOR UPDATE' ? 'exclusive' : 'shared');
    return { allows, writes: 0, locks };
  };
  return { text, run };
}

/** The foreign key check reads the parent row. */
function childOf(random: Random, id: number): PlannedStatement {
  const parent = random.below(KEYS);
  const text = `INSERT INTO children VALUES (${id}, ${parent})`;
  const run = async (session: ClientSession): Promise<Result> => {
    const exists = await succeeds(session, text, NO_PARENT);
    const locks: StatementLocks = new Map([[parent, exists ? 'shared' : 'gap']]);
    return { allows: (key, row) => key !== parent || exists === (row !== undefined), writes: 0, locks };
  };
  return { text, run };
}

export function writeOf(random: Random, id: number): PlannedStatement {
  const [dice, target, slot] = [random.below(10), random.below(KEYS), random.below(SLOTS)];
  const insert = `INSERT INTO items VALUES (${target}, ${slot}, ${id})`;
  if (dice < 4) {
    const allows: Statement['allows'] = (key, row, wrote) => (key === target ? wrote === (row === undefined) : !wrote);
    const run = async (session: ClientSession): Promise<Result> => ({
      allows,
      writes: (await succeeds(session, insert, DUPLICATE_KEY)) ? 1 : 0,
    });
    return { text: insert, run, unanswered: allows };
  }
  if (dice === 4) {
    const text = `${insert} ON DUPLICATE KEY UPDATE slot = ${slot}, writer = ${id}`;
    const allows: Statement['allows'] = (key, _, wrote) => wrote === (key === target);
    return { text, run: (session) => query(session, text).then(() => ({ allows, writes: 1 })), unanswered: allows };
  }
  const { text: where, matches } = conditionOf(random);
  const text = `${dice < 8 ? `UPDATE items SET slot = ${slot}, writer = ${id}` : 'DELETE FROM items'} WHERE ${where}`;
  const allows: Statement['allows'] = (key, row, wrote) => wrote === matches(key, row);
  const run = async (session: ClientSession): Promise<Result> => ({
    allows,
    writes: Number((await query(session, text)).okResult?.affectedRows),
  });
  return { text, run, unanswered: allows };
}

async function succeeds(session: ClientSession, text: string, errno: number): Promise<boolean> {
  try {
    await query(session, text);
    return true;
  } catch (error) {
    if (error instanceof SqlError && error.errno === errno) return false;
    throw error;
  }
}
