/**
 * Predicts what ALTER TABLE does in Shoal, which converts values as INSERT does. MySQL alters an empty copy of the table,
 * and then inserts the old rows into it.
 */

import { type Answer, decoded, type Row, type Server } from './answers.ts';
import { type Answers, declaredType, type Prediction } from './evidence.ts';
import { asUtf16Member } from './excuses/conversions.ts';

const COPIES = 'fuzz_copies';
const SNAPSHOT = `${COPIES}.snapshot`;
const COPY = `${COPIES}.copy`;
/** Keeps the stored values as they are, whatever they are. */
const KEEPING_VALUES = "/*+ SET_VAR(sql_mode = 'ALLOW_INVALID_DATES') */";

/** Returns an answer with the table's definition as its first row, followed by the table's rows. */
export async function readTable(server: Server, name: string): Promise<Answer> {
  const definition = await server.run(`SHOW CREATE TABLE ${name}`);
  const rows = await server.run(`SELECT * FROM ${name} ORDER BY id`);
  return { ...rows, rows: [[definition.rows[0]?.[1] ?? null], ...rows.rows] };
}

export function readInUtc(server: Server, name: string): Promise<Answer> {
  return server.run(`SELECT /*+ SET_VAR(time_zone = '+00:00') */ * FROM ${name} ORDER BY id`);
}

/**
 * Judges rows in UTC whose local times are equal. Shoal keeps an instant that the row had `before` or that the statement
 * names, and reads any other local time as its first occurrence. MySQL may move an instant within a repeated hour.
 */
export function hasPredictedInstants(sql: string, before: Answer, { ours, theirs }: Answers): boolean {
  const instantOf = (text: string | null): number => Date.parse(`${text?.replace(' ', 'T')}Z`);
  const literals = sql.match(/\d{4}-\d\d-\d\d [\d:.]+[+-]\d\d:\d\d/g) ?? [];
  const named = literals.map((text) => Date.parse(text.replace(' ', 'T')));
  const idOf = (answer: Answer, row: Row): unknown => row[columnNamesOf(answer).indexOf('id')];
  return ours.rows.every((row, i) => {
    const old = before.rows.find((one) => idOf(before, one) === idOf(ours, row)) ?? [];
    const known = [...named, ...old.map(instantOf)].filter(Number.isFinite);
    return row.every((text, column) => {
      const their = theirs.rows[i]?.[column] ?? null;
      const [own, other] = [instantOf(text), instantOf(their)];
      return text === their || known.includes(own) || (own < other && !known.includes(other));
    });
  });
}

export function definitionIn({ rows }: Answer): string {
  return decoded(rows[0]?.[0] ?? '');
}

export function columnNamesOf({ columns }: Answer): readonly string[] {
  return columns.map((column) => column.replace(/:.*/, ''));
}

/** Runs ALTER TABLE. The answer has the table as `readTable` returns it. */
export async function alter(server: Server, sql: string, name: string): Promise<Answer> {
  const answer = await server.ask(sql);
  const { rows, columns } = await readTable(server, name);
  return { ...answer, rows, columns };
}

/** Saves the rows of a table in MySQL, because a schema change cannot be rolled back. */
export async function takeSnapshot(mysql: Server, name: string): Promise<void> {
  await mysql.run(`CREATE DATABASE IF NOT EXISTS ${COPIES}`);
  await mysql.run(`DROP TEMPORARY TABLE IF EXISTS ${SNAPSHOT}`);
  await mysql.run(`CREATE TEMPORARY TABLE ${SNAPSHOT} SELECT * FROM ${name} LIMIT 0`);
  await mysql.run(`INSERT ${KEEPING_VALUES} INTO ${SNAPSHOT} SELECT * FROM ${name}`);
}

/** A JSON date keeps its time of day, and a JSON number is read exactly. */
function convertedDocument(column: string, isToTime: boolean, isToExact: boolean): string {
  const [text, type] = [`JSON_UNQUOTE(${column})`, `JSON_TYPE(${column})`];
  if (isToTime)
    return `CASE ${type} WHEN 'DATE' THEN '0' WHEN 'DATETIME' THEN SUBSTRING(${text}, 12) ELSE IF(${text} = '', '""', ${text}) END`;
  const document = `JSON_EXTRACT(${column}, '$')`;
  const isInexact = `${type} IN ('DOUBLE', 'UNSIGNED INTEGER') AND ${text} NOT LIKE '%e%'`;
  return isToExact ? `IF(${isInexact}, CAST(CAST(${text} AS DECIMAL(65, 30)) AS JSON), ${document})` : document;
}

/** Returns an expression for the old value. For a bare column, MySQL would use the conversions of ALTER TABLE. */
function convertedValue(column: string, from: string, to: string, charset: string): string {
  const isMember = /^(ENUM|SET)/.test(from);
  const isToNumber = /^(\w*INT|DECIMAL|DOUBLE|FLOAT|YEAR|BIT)/.test(to);
  const isNumber = /^(\w*INT|DECIMAL|DOUBLE|FLOAT|YEAR)/.test(from);
  if (/^(ENUM|SET)/.test(to) && charset === 'utf16' && (isNumber || isMember || /CHAR|TEXT|JSON/.test(from)))
    return asUtf16Member(column, to);
  // MySQL reads the number of a member in the character set of the column.
  if (/^(ENUM|SET)/.test(to) && (isNumber || /CHAR|TEXT|JSON/.test(from))) return `CONVERT(${column} USING ${charset})`;
  // A fraction of a second without a date is out of range, like a negative number.
  if (/^(DECIMAL|DOUBLE|FLOAT)/.test(from) && /^(DATE|TIMESTAMP)/.test(to))
    return `IF(${column} < 1 AND (${column} < 0 OR ${column} >= 0.0000005), -1, ${column})`;
  // ALTER TABLE rounds before it checks the range, and reads everything as a number for a BIT.
  const isReal = /^(DOUBLE|FLOAT)/.test(from);
  if (from.startsWith('DECIMAL') && /^(\w*INT|YEAR)/.test(to)) return `IF(ROUND(${column}) = 0, 0, ${column})`;
  if ((isReal && to === 'YEAR') || (to.startsWith('BIT') && !/^(\w*INT|DECIMAL)/.test(from)))
    return `CAST(${column} AS SIGNED)`;
  if ((isReal || from === 'YEAR') && /CHAR|TEXT|BINARY|BLOB/.test(to)) return `CONCAT(${column})`;
  if (from.startsWith('BIT') && /TEXT|BLOB/.test(to)) return column;
  const [isFromTime, isToTime] = [from, to].map((type) => /^TIME(\(|$)/.test(type));
  // MySQL counts the day of a date without a month as 24 hours.
  if (from.startsWith('DATETIME') && isToTime) return `CAST(${column} AS TIME(6))`;
  if (/CHAR|TEXT/.test(from) && isToTime)
    return `REGEXP_REPLACE(CONVERT(${column} USING utf8mb4), '(?<=^[0-9]{4})00(?=[0-9]{8})', '01')`;
  if (isFromTime !== isToTime && [from, to].every((type) => /^(DATE|TIME)/.test(type))) return column;
  if (isMember && isToNumber) return `${column} + 0`;
  if (from.startsWith('YEAR') && /^(TIME|DATE)/.test(to)) return `${column} + 0`;
  if (from.startsWith('DATETIME') && /^\w*INT/.test(to))
    return `IF(${column} > '9999-12-31 23:59:59', 99991231235959, CAST(${column} AS SIGNED))`;
  if (from.startsWith('TIME') && /^\w*INT/.test(to)) return `CAST(${column} AS SIGNED)`;
  // MySQL stores the zero date for a JSON column that holds no date, but NULL for the result of a function.
  if (from === 'JSON' && /^(DATE|TIMESTAMP)/.test(to)) return column;
  if (from === 'JSON') return convertedDocument(column, isToTime === true, isToNumber && !/^(DOUBLE|FLOAT)/.test(to));
  if (to === 'JSON' && /^(\w*INT|DECIMAL|DOUBLE|FLOAT)/.test(from)) return `CONCAT(${column})`;
  // MySQL overlooks an exponent without digits, unless another character follows it.
  if (/CHAR|TEXT/.test(from) && /^(\w*INT|YEAR)/.test(to))
    return `CONCAT(CONVERT(${column} USING utf8mb4), IF(${column} REGEXP '^-?[0-9.]+e[+-]?$', 'x', ''))`;
  // MySQL misreads numbers in utf16.
  if (/CHAR|TEXT/.test(from) && !/CHAR|TEXT|BINARY|BLOB/.test(to)) return `CONVERT(${column} USING utf8mb4)`;
  if (isFromTime && to === 'YEAR') return `IF(${column} IS NULL, NULL, YEAR(NOW()))`;
  if (/^(DATE|TIME)/.test(from) && to === 'YEAR') return `YEAR(${column})`;
  if (/^(DATE|TIME)/.test(from) && isToNumber) return `${column} + 0`;
  return isMember ? `CONCAT(${column})` : `COALESCE(${column})`;
}

class Copy {
  readonly #mysql: Server;
  readonly #name: string;
  readonly #definition: string;

  constructor(mysql: Server, name: string, definition: string) {
    this.#mysql = mysql;
    this.#name = name;
    this.#definition = definition;
  }

  /** Creates the copy without rows, and alters it. */
  async alterEmpty(changes: string, definition = this.#definition): Promise<Answer> {
    await this.#mysql.run(`DROP TABLE IF EXISTS ${COPY}`);
    // A virtual column that the statement redefines is an ordinary one in the copy.
    const plain = /(MODIFY|CHANGE) g /.test(changes)
      ? definition.replace(/ GENERATED ALWAYS AS .* VIRTUAL/, '')
      : definition;
    // SHOW CREATE TABLE prints an inherited collation without its character set.
    await this.#mysql.run(
      plain.replace(/(?<!CHARACTER SET \w+) COLLATE \w+/g, '').replace(/^CREATE TABLE \S+/, `CREATE TABLE ${COPY}`),
    );
    // CREATE TABLE cannot say that a nullable column has no default.
    for (const [, column] of definition.matchAll(
      /^ {2}([`"].+?[`"]) (?!text|blob)(?!.*(DEFAULT|NOT NULL|GENERATED))/gm,
    ))
      await this.#mysql.run(`ALTER TABLE ${COPY} ALTER COLUMN ${column} DROP DEFAULT`);
    const answer = this.#renamed(await this.#mysql.ask(`ALTER TABLE ${COPY} ${changes}`));
    if (!answer.warnings.some((warning) => warning.includes(COPY))) return answer;
    const qualified = decoded((await this.#mysql.ask(`CHECKSUM TABLE ${this.#name} QUICK`)).rows[0]?.[0] ?? '');
    return { ...answer, warnings: answer.warnings.map((warning) => warning.replace(COPY, qualified)) };
  }

  /** Returns the answers to inserting the rows: all of them whatever they hold, and only the converted values. */
  async fill(changes: string, altered: Answer): Promise<Answer> {
    const mysql = this.#mysql;
    const empty = await readTable(mysql, COPY);
    const redefined = new Map(
      [...changes.matchAll(/(?:MODIFY (\S+)|CHANGE (\S+) (\S+)) /g)].map(([, same, old, name]) => [
        same ?? name,
        same ?? old,
      ]),
    );
    const definition = definitionIn(empty);
    const charset = / CHARSET=(\w+)/.exec(definition)?.[1] ?? 'utf8mb4';
    const sources = new Map(
      columnNamesOf(empty).flatMap((name) => {
        const old = redefined.get(name) ?? name;
        const [from, to = ''] = [declaredType(this.#definition, old), declaredType(definition, name)];
        const isGenerated = new RegExp(`[\`"]${name}[\`"] .* GENERATED `).test(definition);
        if (from === undefined || isGenerated) return [];
        return [[name, redefined.has(name) && from !== to ? convertedValue(old, from, to, charset) : old] as const];
      }),
    );
    const insert = (hint: string): string =>
      `INSERT ${hint} INTO ${COPY} (${[...sources.keys()].join(', ')}) SELECT ${[...sources.values()].join(', ')} FROM ${SNAPSHOT} ORDER BY id`;
    const isAboutChange = (message: string): boolean => {
      const column = /(?:column|Column|Field) '(?:copy\.)?(.+?)'/.exec(message)?.[1];
      return column === undefined || redefined.has(column);
    };
    // ALTER TABLE replaces NULL with the current time in a TIMESTAMP that becomes NOT NULL.
    await mysql.run('SET explicit_defaults_for_timestamp = OFF');
    let inserted = await mysql.ask(insert(''));
    // Shoal does not check the values of other columns again, and gives new columns their implicit default.
    const isAboutOthers = ({ error }: Answer): boolean => error !== undefined && !isAboutChange(error);
    if (isAboutOthers(inserted)) {
      const mode = (await sqlModeOf(mysql)).filter((one) => !/^(NO_ZERO_|TRADITIONAL)/.test(one));
      await mysql.run('START TRANSACTION');
      inserted = await mysql.ask(insert(`/*+ SET_VAR(sql_mode = '${[...mode, 'ALLOW_INVALID_DATES'].join()}') */`));
      await mysql.run('ROLLBACK');
      if (inserted.error === undefined || isAboutOthers(inserted)) inserted = await mysql.ask(insert('IGNORE'));
    }
    await mysql.run('SET explicit_defaults_for_timestamp = ON');
    inserted = await this.#withOldValueInError(inserted, redefined);
    const { rows, columns } = await readTable(mysql, COPY);
    const warnings = [...new Set([...altered.warnings, ...inserted.warnings.filter(isAboutChange)])].sort();
    return this.#renamed({ ...inserted, rows, columns, warnings });
  }

  /** `convertedValue` replaces some numbers that are no dates with -1, but the error has to name the number itself. */
  async #withOldValueInError(answer: Answer, oldNames: ReadonlyMap<unknown, string | undefined>): Promise<Answer> {
    const { error = '' } = answer;
    const [, column, row] = /^1292 Incorrect date\w* value: '-1' for column '(.+)' at row (\d+)$/.exec(error) ?? [];
    if (column === undefined) return answer;
    const { rows } = await this.#mysql.run(`SELECT ${oldNames.get(column)} + 0 FROM ${SNAPSHOT} ORDER BY id`);
    return { ...answer, error: error.replace("'-1'", `'${rows[Number(row) - 1]?.[0]}'`) };
  }

  #renamed(answer: Answer): Answer {
    const rename = (text: string): string =>
      text.replace(/(?<=')copy\./, `${this.#name}.`).replace(/(?<=^CREATE TABLE .)copy/, this.#name);
    const { error, rows } = answer;
    return {
      ...answer,
      rows: rows.map((row, i) => (i === 0 ? row.map((text) => text && rename(text)) : row)),
      ...(error !== undefined && { error: rename(error) }),
    };
  }
}

async function sqlModeOf(mysql: Server): Promise<readonly string[]> {
  return (await mysql.run('SELECT @@sql_mode')).rows[0]?.[0]?.split(',') ?? [];
}

async function isStrict(mysql: Server): Promise<boolean> {
  return (await sqlModeOf(mysql)).some((mode) => mode.startsWith('STRICT_'));
}

/** `definition` is that of the table before the statement. */
export async function* predictAlteration(mysql: Server, sql: string, definition: string): AsyncGenerator<Prediction> {
  const [, name = '', changes = ''] = /^ALTER TABLE (\S+) (.*)$/s.exec(sql) ?? [];
  const copy = new Copy(mysql, name, definition);
  const kind =
    /(MODIFY|CHANGE) g /.test(changes) && definition.includes(' VIRTUAL') ? 'alter-virtual-column' : 'alter-as-insert';
  const altered = await copy.alterEmpty(changes);
  yield { kind, sql, answer: altered.error === undefined ? await copy.fill(changes, altered) : altered };

  if (altered.error?.startsWith('1101 ') === true && changes.includes("SET DEFAULT ''") && !(await isStrict(mysql))) {
    const lenient = changes.replaceAll("SET DEFAULT ''", 'DROP DEFAULT');
    const answer = await copy.alterEmpty(lenient);
    const warned = { ...answer, warnings: [...answer.warnings, `Warning ${altered.error}`] };
    const kind = 'alter-empty-text-default';
    yield { kind, sql: lenient, answer: answer.error === undefined ? await copy.fill(lenient, warned) : answer };
  }

  // MySQL takes the size of a stored ENUM or SET for a prefix of the string that replaces it in a key.
  for (const [, column] of changes.matchAll(/(?:MODIFY|CHANGE) (\S+) /g)) {
    const asString = definition.replace(new RegExp(`(?<=[\`"]${column}[\`"] )(enum|set)\\(.*?\\)`), 'varchar(20)');
    if (asString === definition) continue;
    const answer = await copy.alterEmpty(changes, asString);
    const filled = answer.error === undefined ? await copy.fill(changes, answer) : answer;
    yield { kind: 'alter-member-in-key', sql, answer: filled };
  }

  // As in INSERT, a fraction of a second without a date is out of range, like a negative number.
  const dated = [...changes.matchAll(/(\S+) (DATETIME\S*(?: NOT)?(?: NULL)?|SET) DEFAULT 0\.\d+/g)].find(
    ([, column = '', type]) => type !== 'SET' || declaredType(definition, column)?.startsWith('DATETIME') === true,
  )?.[0];
  if (dated !== undefined) {
    const negative = changes.replace(dated, dated.replace(/\S+$/, '-1'));
    yield { kind: 'alter-as-insert', sql: negative, answer: await copy.alterEmpty(negative) };
  }

  const withoutChecks = definition.replace(/,\n {2}CONSTRAINT .*?(?=,?\n)/g, '');
  for (const change of changes.split(/, (?=(?:MODIFY|CHANGE|ADD|DROP|ALTER) )/)) {
    for (const table of new Set([withoutChecks, definition])) {
      const alone = await copy.alterEmpty(change, table);
      const answer = alone.error === undefined ? await copy.fill(change, alone) : alone;
      if (answer.error !== undefined) yield { kind: 'alter-first-of-two-errors', sql: change, answer };
    }
  }
}
