/**
 * The schema of the introspection benchmark, and its statements. Each has the tables, joins and conditions of a statement
 * that the named framework or tool sends.
 */

export const DATABASE = 'introspected';

export function tableName(number: number): string {
  return `table_${number}`;
}

/** Returns a table of twelve columns with three secondary indexes, a check, and a foreign key to the previous table. */
export function createTable(number: number): string {
  return `CREATE TABLE ${tableName(number)} (
    id BIGINT AUTO_INCREMENT PRIMARY KEY, parent_id BIGINT, code CHAR(8) NOT NULL UNIQUE, title VARCHAR(200) NOT NULL,
    body TEXT, state ENUM('draft', 'open', 'closed') DEFAULT 'draft', price DECIMAL(10, 2) CHECK (price >= 0),
    quantity INT UNSIGNED DEFAULT 0, is_active TINYINT(1) DEFAULT 1, settings JSON, created_at DATETIME(6),
    updated_at TIMESTAMP DEFAULT CURRENT_TIMESTAMP, KEY (state, created_at),
    FOREIGN KEY (parent_id) REFERENCES ${tableName(Math.max(0, number - 1))} (id))`;
}

export interface Introspection {
  readonly name: string;
  /** Returns the statement about one table. */
  text(table: string): string;
  /** If given, the statement is prepared and executed with these values. */
  parameters?(table: string): string[];
}

const TABLES = 'information_schema.tables';
const COLUMNS = 'information_schema.columns';
const KEY_COLUMNS = 'information_schema.key_column_usage';
const CONSTRAINTS = 'information_schema.table_constraints';
const REFERENCES = 'information_schema.referential_constraints';

export const STATEMENTS: readonly Introspection[] = [
  {
    name: 'Django: tables',
    text: () => `SELECT table_name, table_type, table_comment FROM ${TABLES} WHERE table_schema = DATABASE()`,
  },
  {
    name: 'Django: columns',
    text: (table) => `SELECT column_name, data_type, character_maximum_length, numeric_precision, extra, column_default,
      column_type LIKE '% unsigned' FROM ${COLUMNS} WHERE table_name = '${table}' AND table_schema = DATABASE()`,
  },
  {
    name: 'Django: constraints',
    text: (table) => `SELECT k.constraint_name, k.column_name, k.referenced_table_name, c.constraint_type
      FROM ${KEY_COLUMNS} k, ${CONSTRAINTS} c WHERE k.table_schema = DATABASE() AND c.table_schema = k.table_schema
      AND c.constraint_name = k.constraint_name AND c.constraint_type != 'CHECK' AND k.table_name = '${table}'
      AND c.table_name = k.table_name ORDER BY k.ordinal_position`,
  },
  {
    name: 'Rails: table exists',
    text: (table) => `SELECT table_name FROM (SELECT * FROM ${TABLES} WHERE table_schema = DATABASE()) t
      WHERE t.table_name = '${table}' AND t.table_type = 'BASE TABLE'`,
  },
  {
    name: 'Rails: primary key',
    text: (table) => `SELECT column_name FROM information_schema.statistics WHERE index_name = 'PRIMARY'
      AND table_schema = DATABASE() AND table_name = '${table}' ORDER BY seq_in_index`,
  },
  { name: 'Rails: SHOW FULL COLUMNS', text: (table) => `SHOW FULL COLUMNS FROM ${table}` },
  { name: 'Rails: SHOW KEYS', text: (table) => `SHOW KEYS FROM ${table}` },
  {
    name: 'Laravel: table sizes',
    text: () => `SELECT table_name, data_length + index_length, table_comment, engine, table_collation FROM ${TABLES}
      WHERE table_type IN ('BASE TABLE', 'SYSTEM VERSIONED') AND table_schema IN ('${DATABASE}') ORDER BY table_name`,
  },
  {
    name: 'Laravel: foreign keys',
    text: (table) => `SELECT k.constraint_name, GROUP_CONCAT(k.column_name ORDER BY k.ordinal_position), r.delete_rule
      FROM ${KEY_COLUMNS} k JOIN ${REFERENCES} r USING (constraint_schema, constraint_name) WHERE k.table_schema = SCHEMA()
      AND k.table_name = '${table}' AND k.referenced_table_name IS NOT NULL GROUP BY k.constraint_name, r.delete_rule`,
  },
  {
    name: 'Prisma: all columns',
    text: () => `SELECT table_name, column_name, data_type, column_type, numeric_precision, column_default, is_nullable,
      extra FROM ${COLUMNS} WHERE table_schema = ? ORDER BY ordinal_position`,
    parameters: () => [DATABASE],
  },
  {
    name: 'Prisma: tables with columns',
    text: () => `SELECT DISTINCT BINARY t.table_name, t.create_options FROM ${TABLES} t JOIN ${COLUMNS} c
      ON BINARY c.table_name = BINARY t.table_name WHERE t.table_schema = ? AND c.table_schema = ?
      AND t.table_type = 'BASE TABLE' ORDER BY BINARY t.table_name`,
    parameters: () => [DATABASE, DATABASE],
  },
  {
    name: 'JDBC: columns',
    text: () => `SELECT table_name, column_name, UPPER(data_type), is_nullable, column_default FROM ${COLUMNS}
      WHERE table_schema = ? AND table_name LIKE ? AND column_name LIKE ? ORDER BY table_name, ordinal_position`,
    parameters: (table) => [DATABASE, table, '%'],
  },
  {
    name: 'JDBC: imported keys',
    text: (table) => `SELECT DISTINCT k.referenced_table_name, k.column_name, r.update_rule FROM ${KEY_COLUMNS} k
      JOIN ${CONSTRAINTS} c USING (constraint_schema, constraint_name, table_name)
      JOIN ${REFERENCES} r ON r.constraint_name = c.constraint_name AND r.table_name = c.table_name
      AND r.constraint_schema = c.table_schema
      WHERE c.constraint_type = 'FOREIGN KEY' AND k.table_schema = '${DATABASE}' AND k.table_name = '${table}'`,
  },
  {
    name: 'TypeORM: columns of two tables',
    text: (table) => `SELECT * FROM ${COLUMNS} WHERE (table_schema = '${DATABASE}' AND table_name = '${table}')
      OR (table_schema = '${DATABASE}' AND table_name = '${tableName(0)}')`,
  },
  {
    name: 'Sequelize: keys from and to a table',
    text: (table) => `SELECT constraint_name, table_name, column_name, referenced_table_name FROM ${KEY_COLUMNS}
      WHERE (referenced_table_name = '${table}' AND referenced_column_name = 'id')
      OR (table_name = '${table}' AND column_name = 'id' AND referenced_table_name IS NOT NULL)`,
  },
  {
    name: 'Knex: table exists',
    text: () => `SELECT * FROM ${TABLES} WHERE table_name = ? AND table_schema = DATABASE()`,
    parameters: (table) => [table],
  },
  { name: 'WordPress: SHOW TABLES LIKE', text: (table) => `SHOW TABLES LIKE '${table}'` },
  { name: 'mysqldump: SHOW TABLE STATUS LIKE', text: (table) => `SHOW TABLE STATUS LIKE '${table}'` },
  { name: 'mysqldump: SHOW TRIGGERS LIKE', text: (table) => `SHOW TRIGGERS LIKE '${table}'` },
  { name: 'mysqldump: SHOW CREATE TABLE', text: (table) => `SHOW CREATE TABLE ${table}` },
  {
    name: 'mysqldump: histograms',
    text: (table) => `SELECT column_name, histogram FROM information_schema.column_statistics
      WHERE schema_name = '${DATABASE}' AND table_name = '${table}'`,
  },
  { name: 'Drivers: SHOW VARIABLES LIKE', text: () => "SHOW VARIABLES LIKE 'sql_mode'" },
  { name: 'GUI: SHOW FULL TABLES', text: () => 'SHOW FULL TABLES' },
  { name: 'GUI: SHOW TABLE STATUS', text: () => 'SHOW TABLE STATUS' },
  { name: 'GUI: SHOW FUNCTION STATUS', text: () => `SHOW FUNCTION STATUS WHERE Db = '${DATABASE}'` },
];
