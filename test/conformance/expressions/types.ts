/** Test data for comparisons: one column of each type with edge-case values, and literals to compare them with. */

export interface TypedColumn {
  readonly name: string;
  readonly type: string;
  /** As SQL, a row each; the last row is NULL everywhere. */
  readonly values: readonly string[];
}

function column(name: string, type: string, ...values: string[]): TypedColumn {
  return { name, type, values: [...values, 'NULL'] };
}

export const COLUMNS: readonly TypedColumn[] = [
  column('ti', 'tinyint', '-5', '127', '0', '5'),
  column('iu', 'int unsigned', '7', '4294967295', '0', '5'),
  column('bi', 'bigint', '-9007199254740993', '9223372036854775807', '0', '5'),
  column('bu', 'bigint unsigned', '18446744073709551615', '0', '5', '9007199254740993'),
  column('de', 'decimal(10,2)', '12.34', '-99999999.99', '0', '5'),
  column('dd', 'decimal(30,10)', '-0.0000000001', '12345678901234567890.0123456789', '1', '5'),
  column('fl', 'float', '1.5', '-0.1', '0', '5'),
  column('db', 'double', '1e100', '-2.5', '0', '5'),
  column('bt', 'bit(8)', '5', '255', '0', '65'),
  column('yr', 'year', '1999', '2155', '1970', '2005'),
  column('da', 'date', "'2024-02-29'", "'1001-01-01'", "'2023-12-31'", "'2005-05-05'"),
  column('dt', 'datetime', "'2024-02-29 23:59:59'", "'1000-01-01'", "'2023-12-31 12:00:00'", "'2005-05-05 05:05:05'"),
  column('d3', 'datetime(3)', "'2024-02-29 23:59:59.999'", "'9999-12-31'", "'2023-01-01 00:00:00.5'", "'2005-05-05'"),
  column('ts', 'timestamp null', "'2024-03-01'", "'1970-01-02 00:00:01'", 'NULL', "'2005-05-05 05:05:05'"),
  column('tm', 'time', "'-12:34:56'", "'00:00:00'", "'23:59:59'", "'05:05:05'"),
  column('t6', 'time(6)', "'838:59:59'", "'10:11:12.5'", "'-00:00:00.000001'", "'05:05:05'"),
  column('vc', 'varchar(20)', "'abc'", "''", "'1.5e1'", "'5'"),
  column('cb', 'varchar(20) collate utf8mb4_bin', "'ABC'", "' '", "'b'", "'5'"),
  column('l1', 'varchar(20) charset latin1', "'é'", "'straße'", "'5'", "'2005-05-05'"),
  column('vb', 'varbinary(20)', "x'610062'", "'12'", "'2024-01-01'", "'5'"),
  column('en', "enum('a','b','10')", "'b'", "'10'", "'a'", "'b'"),
  column('se', "set('a','b','c')", "'a,c'", "''", "'b'", "'a'"),
];

export const LITERALS: readonly string[] = [
  ...['5', '-5', '0', '99', '2155', '50505', '20050505', '9007199254740993', '18446744073709551615'],
  ...['12.34', '5.5', '5e0', '1e100', 'NULL', 'TRUE', "x'35'", "b'101'"],
  ...["'5'", "'5.0'", "' 5'", "'5x'", "''", "'abc'", "'ABC'", "'b'", "'é'", "'10'", "'a,c'", "'9007199254740993'"],
  ...["'2005-05-05'", "'2005-5-5 05:05:05'", "'05:05:05'", "'-12:34:56'"],
  ...["date'2005-05-05'", "timestamp'2005-05-05 05:05:05'", "time'05:05:05'"],
  ...['(select 5)', "(select '5')", "cast('abc' as binary)"],
];

/** The same rows with a key on every column, and without. */
export const TABLES: readonly string[] = ['keyed', 'plain'].flatMap((table) => {
  const columns = COLUMNS.map(({ name, type }) => `${name} ${type}`);
  const keys = table === 'keyed' ? COLUMNS.map(({ name }) => `KEY (${name})`) : [];
  const rows = [0, 1, 2, 3, 4].map((row) => `(${[row, ...COLUMNS.map(({ values }) => values[row])].join(', ')})`);
  return [
    `CREATE TABLE ${table} (id INT PRIMARY KEY, ${[...columns, ...keys].join(', ')})`,
    `INSERT INTO ${table} VALUES ${rows.join(', ')}`,
  ];
});
