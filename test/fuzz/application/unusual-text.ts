/**
 * Compares keys, comparisons and searches of text with trailing spaces, ignorable characters and characters beyond
 * U+FFFF, under every family of collations. MySQL's queries scan the table, and Shoal's also use its index.
 */

import { decoded } from '../answers.ts';
import type { Choices } from '../choices.ts';
import type { Trial } from './trial.ts';

/**
 * A family is drawn first, so that the many language collations do not crowd out the others. The patterns
 * leave out the collations that docs/sql/mysql.md lists as different.
 */
const FAMILIES = [
  /^utf8mb4_unicode_ci$/,
  /^utf8mb4_unicode_520_ci$/,
  /^utf8mb4_general_ci$/,
  /^utf8mb4_(0900_)?bin$/,
  /^utf8mb4_0900_a/,
  /^utf8mb4_(?!da_0900_as_cs)\w+_0900_/,
  /^utf8mb4_(?!.*0900)\w+_ci$/,
  /^(utf8mb3|ucs2|utf16|utf32)_(general_ci|unicode_ci|bin)$/,
  /^(?!.*czech)(latin[125]|cp12|koi8|ascii)/,
];

const STEMS = ['a', 'A', 'ab', 'a b', 'b', ''];
/** Spaces, ignorable characters, a control character and characters beyond U+FFFF. */
const UNUSUAL = [' ', ' ', '\u00a0', '\u00a0', '\u2003', '\u3000', '\u200b', '\u0001', '\t', '👍', '🎉', '𠮷'];
const IGNORABLE = ['\u200b', '\u0001'];
const WHOLE_KEYS = ['UNIQUE KEY k (s)', 'UNIQUE KEY k (s)', 'KEY k (s)', 'KEY k (s DESC, id)'];
const PREFIX_KEY = 'KEY k (s(2))';
const HINTS = ['IGNORE INDEX (k)', 'FORCE INDEX (k)'];
const GROUPS = 'SELECT MIN(id) AS first_id, COUNT(*) AS size FROM t # GROUP BY s ORDER BY 1';
/** MySQL's GROUP BY hashes the strings, and separates some that its comparison takes for equal. */
const GROUPS_BY_COMPARISON = `SELECT DISTINCT MIN(b.id) AS first_id, COUNT(*) AS size
  FROM t a # JOIN t b # ON STRCMP(a.s, b.s) = 0 GROUP BY a.id ORDER BY 1`;
const INSERTS = 14;
const QUERIES = 16;
const READ = 'SELECT id, HEX(s) FROM t ORDER BY id';

export async function runUnusualText(trial: Trial): Promise<void> {
  const { choices } = trial;
  const [collation, charset] = await drawCollation(trial);
  // A prefix index misses strings whose prefix has an ignorable character, or has weights of several levels.
  const key = choices.of(/_as_c/.test(collation) ? WHOLE_KEYS : [...WHOLE_KEYS, PREFIX_KEY]);
  const characters = (await encodable(trial, charset)).filter((one) => key !== PREFIX_KEY || !IGNORABLE.includes(one));
  const unusual = (): string => choices.of(characters);
  const text = (): string => choices.of(STEMS) + choices.some(choices.below(3), unusual).join('');
  await trial.setUp(`CREATE TABLE t (id INT PRIMARY KEY, s VARCHAR(12) COLLATE ${collation}, ${key})`);
  for (let id = 1; id <= INSERTS; id++)
    if (!(await trial.change(`INSERT INTO t VALUES (${id}, '${text()}')`, READ))) return;

  for (let i = 0; i < QUERIES && !trial.isOver(); i++) {
    const sql = drawQuery(choices, text, unusual);
    const scan = (sql === GROUPS ? GROUPS_BY_COMPARISON : sql).replaceAll('#', 'IGNORE INDEX (k)');
    for (const hint of HINTS) await trial.query(sql.replaceAll('#', hint), scan);
  }
  // Through an index, MySQL misses the strings that start with a control character.
  const rest = `FROM t WHERE s LIKE '%${unusual()}%'`;
  await trial.change(`DELETE /*+ NO_INDEX(t k) */ ${rest}`, READ, () => trial.servers.ours.ask(`DELETE ${rest}`));
}

/** `#` stands for an index hint. */
function drawQuery(choices: Choices, text: () => string, unusual: () => string): string {
  const where = (condition: string): string => `SELECT id FROM t # WHERE ${condition} ORDER BY id`;
  return choices.of([
    () => where(`s = '${text()}'`),
    () => where(`s IN ('${text()}', '${text()}')`),
    () => where(`s ${choices.of(['<', '>='])} '${text()}'`),
    () => where(`s LIKE '%${unusual()}%'`),
    () => where(`s LIKE '${text()}${choices.of(['', '%', '_'])}'`),
    () => 'SELECT id FROM t # ORDER BY s, id',
    () => 'SELECT a.id, b.id FROM t a # JOIN t b # ON a.s = b.s ORDER BY a.id, b.id',
    () => GROUPS,
  ])();
}

async function drawCollation({ choices, servers }: Trial): Promise<readonly [collation: string, charset: string]> {
  const { rows } = await servers.ours.run(
    'SELECT collation_name, character_set_name FROM information_schema.collations ORDER BY 1',
  );
  const family = choices.of(FAMILIES);
  const [collation, charset] = choices.of(rows.filter(([name]) => family.test(name ?? '')));
  return [collation ?? '', charset ?? ''];
}

/** Returns the unusual characters that the character set has. */
async function encodable({ servers }: Trial, charset: string): Promise<readonly string[]> {
  const converted = UNUSUAL.map((character) => `CONVERT('${character}' USING ${charset})`);
  const [row] = (await servers.theirs.run(`SELECT ${converted.join(', ')}`)).rows;
  return UNUSUAL.filter((character, i) => decoded(row?.[i] ?? '') === character);
}
