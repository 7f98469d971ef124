/**
 * Compares prepared statements with parameters of every wire type beside every column type. Each statement runs with
 * several sets of values, so that Shoal reuses its plans. Only Shoal's table has indexes, because MySQL's answer to a
 * value of another type depends on its plan.
 */

import { memoized } from '../../../base/index.ts';
import type { Answer, PreparingServer } from '../answers.ts';
import type { Choices } from '../choices.ts';
import { words } from '../templates.ts';
import { type Binding, DRIVERS, NULL_BINDING, type Value, type ValueKind } from './drivers.ts';
import { type ExecuteOnMySql, explainExecution } from './parameter-excuses.ts';
import type { Trial } from './trial.ts';

interface ColumnType {
  readonly type: string;
  readonly kind: ValueKind;
  /** Values that the column can store. */
  readonly values: readonly string[];
}

function columnType(type: string, kind: ValueKind, values: string): ColumnType {
  return { type, kind, values: values.split('|') };
}

const DATETIMES = '2024-03-01 10:00:00|2024-03-01 08:00:00|2024-03-02 00:00:00|1999-12-31 23:59:59';
const COLUMN_TYPES: readonly ColumnType[] = [
  columnType('TINYINT', 'integer', '0|1|9|10|-3'),
  columnType('INT', 'integer', '0|1|9|10|100|-3|2147483647'),
  columnType('INT UNSIGNED', 'integer', '0|2|9|10|4294967295'),
  columnType('BIGINT', 'integer', '1|10|-9|1234567890123456789|1234567890123456790|9007199254740993'),
  columnType('BIGINT UNSIGNED', 'integer', '1|10|18446744073709551615|18446744073709551614'),
  columnType('YEAR', 'integer', '1999|2024|2100'),
  columnType('BIT(8)', 'integer', '0|1|9|10'),
  columnType('DECIMAL(10,2)', 'decimal', '0.1|0.2|0.30|0.5|19.99|9|10|-2.50'),
  columnType('DECIMAL(36,18)', 'decimal', '0.1|0.3|5|123456789012.123456789012345678|123456789012.123456789012345679'),
  columnType('DOUBLE', 'real', '0.1|0.5|9|10|-2.7|1e15'),
  columnType('FLOAT', 'real', '0.1|0.5|9|10'),
  columnType('VARCHAR(30)', 'text', 'abc|ABC|9|10|010|x y|'),
  columnType('TEXT', 'text', 'abc|Abd|9|10'),
  columnType("ENUM('new','paid','10')", 'text', 'new|paid|10'),
  columnType("SET('x','y')", 'text', 'x|y|x,y'),
  columnType('VARBINARY(30)', 'bytes', 'abc|ABC|9|10'),
  columnType('DATE', 'date', '2024-03-01|2024-03-02|2024-10-01|1999-12-31'),
  columnType('DATETIME', 'datetime', DATETIMES),
  columnType('DATETIME(3)', 'datetime', `${DATETIMES}|2024-03-01 10:00:00.250`),
  columnType('TIMESTAMP', 'datetime', DATETIMES),
  columnType('TIME', 'time', '10:00:00|09:00:00|100:00:00|-01:30:00'),
  columnType('JSON', 'json', '{"a": 1}|[1, 2]|"abc"|10'),
];

/** Other spellings that forms and configuration files produce. */
const SPELLINGS: Partial<Record<ValueKind, readonly string[]>> = {
  integer: ['007', ' 9', '+10', '9.0', '9.5', '1e1'],
  decimal: ['.5', '1e-1', '0.10 ', '+9'],
  real: ['.5', '1E1'],
  date: ['2024-3-2', '2024/03/01', '2024-03-01 10:00:00'],
  datetime: ['2024-3-1 9:00', '2024-03-01', '2024-03-01T10:00:00', '2024-03-01 12:00:00+02:00'],
  time: ['10:00', '9:00', '9:00:00.5'],
};

/** `#` stands for the column. All placeholders get values of its type. */
const CHOICES = words(`
COALESCE(#, ?)|COALESCE(?, #)|IFNULL(#, ?)|IF(id > 2, #, ?)|CASE WHEN id = 1 THEN ? ELSE # END|COALESCE(#, IF(id > 2, ?, ?))`);
const COMPARING_CHOICES = words('GREATEST(#, ?)|LEAST(?, #, ?)|IF(# > ?, ?, #)|CASE # WHEN ? THEN ? ELSE # END');
const ARITHMETIC = words(`
# + ?|# - ?|? - #|# * ?|ROUND(# * ?, 2)|# / ?|# DIV ?|# % ?|# + (? + ?)|# - ? * ?|# + 0.0 + -?|# - ABS(?)|GREATEST(# - ?, 0)
COALESCE(#, ?) + ?|NULLIF(# + 0, ?)|# + IF(id > 2, ?, ?)`);
const CONDITIONS = words(`
# = ?|# <> ?|# < ?|? <= #|# <=> ?|# IN (?, ?)|# NOT IN (?, ?, ?)|# BETWEEN ? AND ?|? BETWEEN # AND ?|(#, id) > (?, 2)
# = COALESCE(?, #)|# >= IF(id > 2, ?, ?)`);
/** The placeholders of these statements get values of all types, whether the column can store them or not. */
const SIMPLE_STATEMENTS = [
  'SELECT id FROM t WHERE # = ? ORDER BY id',
  'SELECT id FROM t WHERE # < ? ORDER BY id',
  'UPDATE t SET # = ? WHERE id = 1',
];
const VALUES_OF_ALL_KINDS: readonly Value[] = [
  { kind: 'integer', text: '10' },
  { kind: 'integer', text: '-3' },
  { kind: 'integer', text: '20240301' },
  { kind: 'decimal', text: '19.99' },
  { kind: 'real', text: '9.5' },
  { kind: 'text', text: 'abc' },
  { kind: 'text', text: '' },
  { kind: 'bytes', text: '10' },
  { kind: 'date', text: '2024-03-01' },
  { kind: 'datetime', text: '2024-03-01 10:00:00' },
  { kind: 'time', text: '10:00:00' },
  { kind: 'json', text: '{"a": 1}' },
];
/** Expressions of a DATETIME column, with the type of their values. */
const PARTS_OF_DATETIME = [
  ['TIME(#)', 'TIME'],
  ['DATE(#)', 'DATE'],
  ['HOUR(#)', 'TINYINT'],
] as const;

const DOUBLE_DIGITS = 15;
const COLUMNS_PER_TABLE = 5;
const ROWS = 5;
const STATEMENTS_PER_ROUND = 30;
const EXECUTIONS_PER_STATEMENT = 3;
const READ = 'SELECT * FROM t ORDER BY id';

interface Statement {
  readonly sql: string;
  /** The type of the values that the placeholders get, or undefined for any type. */
  readonly operand: ColumnType | undefined;
  readonly isChange: boolean;
}

export async function runParameters(trial: Trial): Promise<void> {
  const { choices } = trial;
  const columns = choices.some(COLUMNS_PER_TABLE, () => choices.of(COLUMN_TYPES));
  const keys = columns.flatMap(({ type }, i) => (/TEXT|JSON/.test(type) || choices.once(2) ? [] : [`KEY (c${i})`]));
  const definitions = ['id INT PRIMARY KEY', ...columns.map(({ type }, i) => `c${i} ${type} NULL`)];
  const rows = choices.some(
    ROWS,
    (i) => `(${[i + 1, ...columns.map((column) => drawLiteral(choices, column))].join(', ')})`,
  );
  const fill = `INSERT INTO t VALUES ${rows.join(', ')}`;
  await trial.setUp(
    `CREATE TABLE t (${[...definitions, ...keys].join(', ')})`,
    `CREATE TABLE t (${definitions.join(', ')})`,
  );
  await trial.setUp(fill);

  for (let i = 0; i < STATEMENTS_PER_ROUND && !trial.isOver(); i++) {
    const { sql, operand, isChange } = drawStatement(choices, columns);
    const execute = async (server: PreparingServer, text: string, values: readonly unknown[]): Promise<Answer> => {
      const answer = await server.execute(text, values);
      if (!isChange) return answer;
      const { rows: changed, types } = await server.run(READ);
      await server.run('DELETE FROM t');
      await server.run(fill);
      return { ...answer, rows: changed, types };
    };
    for (let again = 0; again < EXECUTIONS_PER_STATEMENT; again++) {
      const bindings = drawBindings(choices, sql, operand);
      if (isChange && choosesBesideDouble(sql, operand, bindings)) continue;
      const values = bindings.map(({ wire }) => wire);
      const { ours: shoal, theirs: mysql } = trial.servers;
      const [ours, theirs] = await Promise.all([execute(shoal, sql, values), execute(mysql, sql, values)]);
      const predictions = new Map<string, Promise<Answer>>();
      const predict: ExecuteOnMySql = (text, given) => memoized(predictions, text, () => execute(mysql, text, given));
      await trial.count(`${sql} -- with ${bindings.map(({ shown }) => shown).join(', ')}`, { ours, theirs }, (answer) =>
        explainExecution({ sql, bindings, operand: operand?.kind, ours: answer, theirs }, predict),
      );
    }
  }
}

/** MySQL rounds the column's own value if the other branch is a floating-point parameter. */
function choosesBesideDouble(sql: string, operand: ColumnType | undefined, bindings: readonly Binding[]): boolean {
  const isWide = operand?.values.some((value) => isNumeric(operand.kind) && value.length > DOUBLE_DIGITS) === true;
  const chooses = /COALESCE|IF|CASE|GREATEST|LEAST/.test(sql.replace(/ WHERE .*/, ''));
  return isWide && chooses && bindings.some(({ shown }) => /^(DOUBLE|FLOAT)/.test(shown));
}

function drawLiteral(choices: Choices, { kind, values }: ColumnType): string {
  if (choices.once(6)) return 'NULL';
  return isNumeric(kind) ? choices.of(values) : `'${choices.of(values)}'`;
}

function isNumeric(kind: ValueKind): boolean {
  return kind === 'integer' || kind === 'decimal' || kind === 'real';
}

function drawStatement(choices: Choices, columns: readonly ColumnType[]): Statement {
  const position = choices.below(columns.length);
  const [name, column] = [`c${position}`, columns[position] as ColumnType];
  const [part, partType] =
    column.kind === 'datetime' && choices.once(3) ? choices.of(PARTS_OF_DATETIME) : ['#', column.type];
  const operand = COLUMN_TYPES.find(({ type }) => type === partType) as ColumnType;
  const fill = (template: string): string => template.replaceAll('#', part).replaceAll('#', name);
  if (choices.once(4)) {
    const sql = choices.of(SIMPLE_STATEMENTS).replaceAll('#', name);
    return { sql, operand: undefined, isChange: sql.startsWith('UPDATE') };
  }
  // MySQL does not order JSON values in GREATEST, BETWEEN and IN.
  const isJson = operand.kind === 'json';
  const allForms = [
    CHOICES,
    ...(isJson ? [] : [COMPARING_CHOICES]),
    ...(isNumeric(operand.kind) ? [ARITHMETIC, ARITHMETIC] : []),
  ];
  // MySQL does not convert a string in a choice beside a BIT, and returns its bytes.
  const forms = operand.type.startsWith('BIT') ? [['# + ?', '# * ?']] : allForms;
  const value = (): string => choices.of(choices.of(forms));
  // MySQL finds no time in a list of parameters.
  const conditions = CONDITIONS.filter((text) => operand.kind !== 'time' || !text.includes(' IN '));
  const comparison = (): string => (isJson ? '# = CAST(? AS JSON)' : choices.of(conditions));
  const condition = (): string =>
    !isJson && choices.once(3) ? `${value()} ${choices.of(['=', '>', '<='])} ?` : comparison();
  const queries = [
    () => `SELECT ${fill(value())} AS v FROM t ORDER BY id`,
    () => `SELECT id FROM t WHERE ${fill(condition())} ORDER BY id`,
  ];
  const changes = [
    () => `UPDATE t SET ${name} = ${fill(value())} ORDER BY id`,
    () => `UPDATE t SET ${name} = ? WHERE ${fill(comparison())} ORDER BY id`,
    () =>
      `INSERT INTO t (id, ${name}) VALUES (${choices.of([1, 9])}, ?) ON DUPLICATE KEY UPDATE ${name} = ${fill(value())}`,
  ];
  const isChange = part === '#' && choices.once(3);
  return { sql: choices.of(isChange ? changes : queries)(), operand, isChange };
}

/** One driver binds all values of an execution. */
function drawBindings(choices: Choices, sql: string, operand: ColumnType | undefined): Binding[] {
  const bind = choices.of(Object.values(DRIVERS));
  if (operand === undefined) return [bind(choices.of(VALUES_OF_ALL_KINDS), choices)];
  return choices.some(sql.split('?').length - 1, () =>
    choices.once(15) ? NULL_BINDING : bind(drawValue(choices, operand), choices),
  );
}

function drawValue(choices: Choices, { type, kind, values }: ColumnType): Value {
  const spellings = /^(BIT|YEAR)/.test(type) ? undefined : SPELLINGS[kind];
  if (spellings !== undefined && choices.once(8)) return { kind: 'text', text: choices.of(spellings) };
  const text = choices.of(values);
  // An application may have an id in a decimal type, or a short amount in a floating-point variable.
  const others: ValueKind[] = text.length > DOUBLE_DIGITS ? ['decimal'] : ['decimal', 'real'];
  return { kind: isNumeric(kind) && choices.once(8) ? choices.of(others) : kind, text };
}
