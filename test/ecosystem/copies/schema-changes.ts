/** Random DDL on a `RandomSchema`. */

import { drawCollation } from '../../fuzz/conditions.ts';
import { type Column, drawChangedType, drawDefinition } from './columns.ts';
import type { RandomSchema, Step, Table } from './schema.ts';

type Options = readonly (() => Step)[];

/** Matches the ALTER TABLE statements that MySQL does not run in place for every table. */
const MAY_COPY =
  /^ALTER TABLE \S+ (?!(DROP|TRUNCATE) PARTITION|(COALESCE|ADD) PARTITION|ALTER |COMMENT |ADD KEY [^(]*\(\w)/;

function alter(table: Table, clause: string, onSuccess: () => void = () => {}): Step {
  return { sql: `ALTER TABLE ${table.name} ${clause}`, onSuccess };
}

function columnChanges(schema: RandomSchema, table: Table): Options {
  const { choices, zone } = schema;
  const define = (column: Column): string =>
    drawDefinition(choices, column, zone) + choices.of(['', ' FIRST', ' AFTER id']);
  const add = (): Step => {
    const column = schema.newColumn();
    return alter(table, `ADD ${define(column)}`, () => table.columns.push(column));
  };
  if (table.columns.length === 0) return [add];
  const column = choices.of(table.columns);
  const modify = (): Step => {
    const type = drawChangedType(choices, column);
    return alter(table, `MODIFY ${define({ ...column, type })}`, () => (column.type = type));
  };
  const rename = (): Step => {
    const name = schema.newName('c');
    return alter(table, `RENAME COLUMN ${column.name} TO ${name}`, () => (column.name = name));
  };
  return [
    ...[add, add, modify, modify, modify, rename],
    () => alter(table, `DROP ${column.name}`, () => table.columns.splice(table.columns.indexOf(column), 1)),
    () => alter(table, `ALTER ${column.name} ${choices.of(['SET INVISIBLE', 'SET VISIBLE', 'DROP DEFAULT'])}`),
    () => alter(table, `ADD ${schema.generatedColumn(table).join(', ADD ')}`),
  ];
}

function tableChanges(schema: RandomSchema, table: Table): Options {
  const { choices, database } = schema;
  const name = schema.newName('t');
  const addCopy = (): void => void schema.tables.push({ ...structuredClone(table), name, isParent: false });
  const written = ['id', 'at', 'n', ...table.references, ...table.columns.map((column) => column.name)];
  return [
    () => alter(table, `ADD ${schema.index(table)}`),
    () => alter(table, `ADD ${schema.check()}`),
    () => alter(table, choices.of(['DROP PRIMARY KEY', 'ADD PRIMARY KEY (id, at, n)', 'FORCE', "COMMENT 'größe'"])),
    // MySQL garbles members that are not ASCII when it converts a table.
    ...(table.columns.some(({ type }) => /^(ENUM|SET)/.test(type))
      ? []
      : [() => alter(table, `CONVERT TO CHARACTER SET ${choices.of(['utf8mb4', 'latin1'])}`)]),
    () => ({ sql: `ALTER DATABASE ${database} COLLATE ${drawCollation(choices)}` }),
    () => ({ sql: `RENAME TABLE ${table.name} TO ${name}`, onSuccess: () => (table.name = name) }),
    () => ({ sql: `CREATE TABLE ${name} LIKE ${table.name}`, onSuccess: addCopy }),
    () => ({ sql: `CREATE TABLE ${name} SELECT ${written.join(', ')} FROM ${table.name}`, onSuccess: addCopy }),
    () => schema.createTable(),
    () => ({ sql: `TRUNCATE ${table.name}` }),
  ];
}

function partitionChanges(schema: RandomSchema, table: Table): Options {
  const clauses = [
    'DROP PARTITION p0',
    'DROP PARTITION p0',
    'TRUNCATE PARTITION p1',
    'COALESCE PARTITION 1',
    'ADD PARTITION PARTITIONS 1',
    'REMOVE PARTITIONING',
  ];
  return [() => alter(table, schema.partitioning()), ...clauses.map((clause) => () => alter(table, clause))];
}

/** A program may refer to a table that is renamed later. A view does not, because a migration refuses broken views. */
function programs(schema: RandomSchema, table: Table): Options {
  const { choices } = schema;
  const name = schema.newName('p');
  const other = choices.of(schema.tables).name;
  return [
    `CREATE TRIGGER ${name} BEFORE ${choices.of(['INSERT', 'UPDATE'])} ON ${table.name} FOR EACH ROW SET NEW.n = (NEW.n + 1) % 6`,
    `CREATE TRIGGER ${name} ${choices.of(['BEFORE', 'AFTER'])} DELETE ON ${table.name} FOR EACH ROW UPDATE ${other} SET n = OLD.n WHERE id = OLD.id`,
    choices.of([
      `CREATE VIEW ${name} AS SELECT 'é😀' AS a, COUNT(*) + 1 AS b`,
      `CREATE FUNCTION ${name}(a CHAR(3)) RETURNS VARCHAR(9) DETERMINISTIC RETURN CONCAT(a, 'é')`,
      `CREATE EVENT ${name} ON SCHEDULE EVERY 1 DAY STARTS '2037-10-25 02:30:00' DO DELETE FROM ${other}`,
    ]),
  ].map((sql) => () => ({ sql }));
}

/** Returns one DDL statement. Sometimes it runs with another current database. */
export function drawSchemaChange(schema: RandomSchema): readonly Step[] {
  const { choices, database } = schema;
  const table = choices.of(schema.tables);
  const drop = (): Step => ({
    sql: `DROP TABLE ${table.name}`,
    onSuccess: () => schema.tables.splice(schema.tables.indexOf(table), 1),
  });
  const step = choices.of([
    ...columnChanges(schema, table),
    ...tableChanges(schema, table),
    ...programs(schema, table),
    ...(table.isPartitioned ? partitionChanges(schema, table) : []),
    ...(table.isParent ? [] : [drop]),
  ])();
  if (schema.avoids === 'copying ALTER' && MAY_COPY.test(step.sql)) return [];
  const qualified = step.sql.replace(/^(ALTER TABLE|DROP TABLE|TRUNCATE) /, `$1 ${database}.`);
  if (qualified === step.sql || !choices.once(4)) return [step];
  return [{ sql: 'USE mysql' }, { ...step, sql: qualified }, { sql: `USE ${database}` }];
}
