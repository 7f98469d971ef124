/** Random DML and transactions on a `RandomSchema`. */

import { drawValue } from './columns.ts';
import { AT, type RandomSchema, type Table } from './schema.ts';

function drawRow({ choices, ids, zone }: RandomSchema, table: Table): (readonly [column: string, value: string])[] {
  return [
    ['id', choices.of(ids)],
    ['n', String(choices.below(6))],
    ...table.references.map((name) => [name, choices.once(2) ? 'NULL' : choices.of(ids)] as const),
    ...[AT, ...table.columns].map((column) => [column.name, drawValue(choices, column, zone)] as const),
  ];
}

/** Returns the part of INSERT or REPLACE that starts with INTO. */
export function intoValues(schema: RandomSchema, table: Table, count: number): string {
  const rows = schema.choices.some(count, () => drawRow(schema, table));
  const values = rows.map((row) => `(${row.map(([, value]) => value).join(', ')})`);
  return `INTO ${table.name} (${rows[0]?.map(([name]) => name).join(', ')}) VALUES ${values.join(', ')}`;
}

/** Returns a statement that points a reference of most rows to some parent. */
export function linkRows({ choices, ids }: RandomSchema, table: Table, reference: string): string {
  const parents = choices.some(6, () => choices.of(ids));
  return `UPDATE IGNORE ${table.name} SET ${reference} = ELT(1 + n % 6, ${parents.join(', ')}) WHERE ${reference} IS NULL`;
}

function drawChange(schema: RandomSchema): string {
  const { choices, ids, tables } = schema;
  const [table, other] = [choices.of(tables), choices.of(tables)];
  const { name, columns } = table;
  const where = choices.of([
    `id = ${choices.of(ids)}`,
    `n = ${choices.below(6)}`,
    'n > 1 ORDER BY at DESC, id LIMIT 2',
  ]);
  const assignment = (): string => choices.of(drawRow(schema, table)).join(' = ');
  const copied = ['id', 'at', 'n', ...columns.map((column) => column.name)].join(', ');
  const json = columns.filter(({ type }) => type === 'JSON');
  return choices.of([
    () => `INSERT ${intoValues(schema, table, 1)}`,
    () => `INSERT IGNORE ${intoValues(schema, table, 5)}`,
    () => `INSERT IGNORE INTO ${name} () VALUES ()`,
    () => `INSERT IGNORE INTO ${name} (${copied}) SELECT ${copied} FROM ${name} WHERE ${where}`,
    () => `INSERT ${intoValues(schema, table, 2)} ON DUPLICATE KEY UPDATE ${assignment()}`,
    () => `REPLACE ${intoValues(schema, table, choices.between(1, 2))}`,
    () => `UPDATE ${name} SET ${assignment()}, ${assignment()} WHERE ${where}`,
    () => `UPDATE IGNORE ${name} SET id = ${choices.of(ids)} WHERE ${where}`,
    () => `UPDATE ${name} SET n = (n + 1) % 6`,
    () => `UPDATE ${name} a JOIN ${other.name} b ON a.id = b.id SET a.at = b.at, a.n = 1 WHERE b.n < 3`,
    () => `DELETE FROM ${name} WHERE ${where}`,
    () => `DELETE IGNORE FROM ${name} WHERE ${where}`,
    () => `DELETE a FROM ${name} a JOIN ${other.name} b ON a.id = b.id WHERE b.n = ${choices.below(6)}`,
    ...table.references.map((reference) => () => linkRows(schema, table, reference)),
    ...json.map((column) => () => `UPDATE ${name} SET ${column.name} = JSON_SET(${column.name}, '$.a', n)`),
  ])();
}

/** Returns one statement, or the statements of one transaction. */
export function drawRowChanges(schema: RandomSchema): readonly string[] {
  const { choices } = schema;
  if (!choices.once(4)) return [drawChange(schema)];
  const some = (): string[] => choices.some(choices.between(1, 3), () => drawChange(schema));
  const xid = `'${schema.database}'`;
  return choices.of([
    () => ['BEGIN', ...some(), ...some(), choices.once(5) ? 'ROLLBACK' : 'COMMIT'],
    () => ['BEGIN', ...some(), 'SAVEPOINT é', ...some(), 'ROLLBACK TO é', ...some(), 'COMMIT'],
    () => [
      'BEGIN',
      'SET foreign_key_checks = 0',
      drawChange(schema),
      'SET foreign_key_checks = 1',
      ...some(),
      'COMMIT',
    ],
    () => [`XA START ${xid}`, ...some(), `XA END ${xid}`, `XA PREPARE ${xid}`, `XA COMMIT ${xid}`],
  ])();
}
