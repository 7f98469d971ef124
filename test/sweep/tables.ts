/** The tables of the sweep: `t` has the columns beside a value, `v` the values, and `r` what the writes store. */

import { VALUE_TYPES, VALUES } from './values.ts';

interface Neighbor {
  readonly name: string;
  readonly definition: string;
  /** Its values in three rows. In the fourth it is NULL. */
  readonly literals: readonly [string, string, string];
}

function neighbor(name: string, definition: string, ...literals: [string, string, string]): Neighbor {
  return { name, definition, literals };
}

export const NEIGHBORS: readonly Neighbor[] = [
  neighbor('number', 'INT', '2', '24', '0'),
  neighbor('serial', 'BIGINT UNSIGNED', '3', '9007199254740992', '18446744073709551615'),
  neighbor('price', 'DECIMAL(10,2)', '2.50', '-19.99', '0'),
  neighbor('ratio', 'DOUBLE', '2.5', '-0.1', '0'),
  neighbor('label', 'VARCHAR(60)', "'abc'", "'2'", "'2024-01-05'"),
  neighbor('token', 'VARBINARY(60)', "'ABC'", "'10'", "''"),
  neighbor('state', "ENUM('new','paid','b')", "'paid'", "'b'", "'new'"),
  neighbor('day', 'DATE', "'2024-01-05'", "'2024-02-29'", "'0000-00-00'"),
  neighbor('began', 'DATETIME', "'2024-01-05 10:00:00'", "'2023-12-01 00:00:00'", "'0000-00-00 00:00:00'"),
  neighbor('stamp', 'TIMESTAMP', "'2024-01-06 22:30:00'", "'2024-03-01 00:00:00'", "'0000-00-00 00:00:00'"),
  neighbor('opens', 'TIME', "'10:00:00'", "'-100:30:00'", "'00:00:02'"),
  neighbor('season', 'YEAR', '2024', '2002', '0'),
  neighbor('flags', 'BIT(8)', '2', '65', '0'),
  neighbor('doc', 'JSON', `'{"a": 1}'`, `'"abc"'`, "'10'"),
];

/** The column of `r` that stores the result of an expression. */
export const RESULT_COLUMN = 'result';

const declarations = (columns: readonly { name: string; definition: string }[]): string =>
  columns.map(({ name, definition }) => `${name} ${definition} NULL`).join(', ');

/** MySQL's answer to a value of another type depends on its plan, so it gets no indexes. */
export function createTables(hasIndexes: boolean): readonly string[] {
  const keys = NEIGHBORS.filter(({ name }) => hasIndexes && name !== 'doc').map(({ name }) => `, KEY (${name})`);
  const rows = [0, 1, 2, 3].map(
    (i) => `(${i + 1}, ${NEIGHBORS.map(({ literals }) => literals[i] ?? 'NULL').join(', ')})`,
  );
  return [
    `CREATE TABLE t (id INT PRIMARY KEY, ${declarations(NEIGHBORS)}${keys.join('')})`,
    `INSERT IGNORE INTO t VALUES ${rows.join(', ')}`,
    `CREATE TABLE r (n INT, row_id INT, ${RESULT_COLUMN} LONGBLOB, ${declarations(NEIGHBORS)}, PRIMARY KEY (n, row_id))`,
    `CREATE TABLE v (position INT, ${declarations(VALUE_TYPES)})`,
    ...VALUES.map(({ type, literal }, i) => `INSERT IGNORE INTO v (position, ${type.name}) VALUES (${i}, ${literal})`),
  ];
}
