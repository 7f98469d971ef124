/** Runs a form on one server with every value, from every source, in every clause. */

import { type Form, HOLE } from './forms.ts';
import { type Answer, Session } from './session.ts';
import { createTables, RESULT_COLUMN } from './tables.ts';
import { type Binding, bindingsOf, VALUE_TYPES, VALUES, type Value } from './values.ts';

export type Clause = 'select' | 'where' | 'write';
export const SOURCES = [
  'column',
  'literal',
  'string literal',
  'user variable',
  'variable',
  'NEW',
  'parameter',
] as const;
export type Source = (typeof SOURCES)[number];

export interface Case {
  readonly form: Form;
  readonly value: Value;
  readonly source: Source;
  readonly clause: Clause;
  /** How a parameter is bound. */
  readonly binding?: Binding | undefined;
}

const CLAUSES: Readonly<Record<Form['role'], readonly Clause[]>> = {
  value: ['select', 'where', 'write'],
  condition: ['select', 'where', 'write'],
  aggregate: ['select', 'write'],
  assignment: ['write'],
};

const SPATIAL_FORM = /^(ST_|MBR|LINESTRING|GEOM|§$|HEX)/;

/** The default sql_mode lets no program hold a zero date. A trigger returns no rows, so it only writes. */
export function casesOf(form: Form, sources: readonly Source[] = SOURCES): readonly Case[] {
  const canHold = (source: Source, { text, literal, type }: Value): boolean => {
    if (source === 'string literal') return text !== null && literal !== `'${text}'` && type.kind !== 'geometry';
    return (source !== 'variable' && source !== 'NEW') || text?.startsWith('0000') !== true;
  };
  const values = VALUES.filter(({ type, text }) =>
    form.takesOnlyShapes === true
      ? text === null || /^(POINT|\[|ABC)/.test(text)
      : type.kind !== 'geometry' || SPATIAL_FORM.test(form.text),
  );
  return values.flatMap((value) =>
    sources
      .filter((source) => canHold(source, value))
      .flatMap((source) =>
        (source === 'parameter' ? bindingsOf(value) : [undefined]).flatMap((binding) =>
          CLAUSES[form.role]
            .filter((clause) => source !== 'NEW' || clause === 'write')
            .map((clause) => ({ form, value, source, clause, binding })),
        ),
      ),
  );
}

export function describeCase({ form, value, source, clause, binding }: Case): string {
  const arrival = binding === undefined ? source : `parameter of type ${binding.name}`;
  return `${form.text} with ${value.literal} (${value.type.definition}) as ${arrival}, in a ${clause}`;
}

/** Returns the statement in which `operand` is the value. A write stores its rows under the number `n`. */
export function statementOf(form: Form, clause: Clause, operand: string, n: string, position?: number): string {
  const expression = form.text.replaceAll(HOLE, () => operand);
  const filters = [
    ...(position === undefined ? [] : [`position = ${position}`]),
    ...(form.column === undefined || form.role === 'assignment' ? ['id + 0 = 1'] : []),
  ];
  const from = (...more: string[]): string => {
    const conditions = [...filters, ...more];
    return `FROM ${position === undefined ? 't' : 'v JOIN t'}${conditions.length > 0 ? ` WHERE ${conditions.join(' AND ')}` : ''}`;
  };
  if (form.role === 'assignment') {
    const row = position === undefined ? `VALUES (${n}, 1, ${operand})` : `SELECT ${n}, 1, ${operand} ${from()}`;
    return `INSERT INTO r (n, row_id, ${form.column}) ${row}`;
  }
  const insert = `INSERT INTO r (n, row_id, ${RESULT_COLUMN}) SELECT ${n},`;
  if (form.role === 'aggregate') return `${clause === 'write' ? `${insert} 1,` : 'SELECT'} ${expression} ${from()}`;
  if (clause === 'select') return `SELECT ${expression} ${from()} ORDER BY id`;
  if (form.role === 'condition')
    return clause === 'where' ? `SELECT id ${from(expression)} ORDER BY id` : `${insert} id, id ${from(expression)}`;
  // The checksum makes the selected rows depend on the whole result.
  return clause === 'where'
    ? `SELECT id ${from(`CRC32(${expression}) % 2`)} ORDER BY id`
    : `${insert} id, ${expression} ${from()}`;
}

/** Results that depend on the current date are the same in each run. */
const SETTINGS = "SET time_zone = '+00:00', timestamp = 1750000000";

export class Runner {
  readonly #session: Session;
  readonly #database: string;
  /** MySQL keeps the types of earlier parameters, which change its answers. Shoal must not, so its statements are reused. */
  readonly #isMySql: boolean;
  /** The literal that `@v` was last set to. */
  #userVariable: string | undefined;

  private constructor(session: Session, database: string, isMySql: boolean) {
    this.#session = session;
    this.#database = database;
    this.#isMySql = isMySql;
  }

  static async open(url: string, { isMySql }: { readonly isMySql: boolean }): Promise<Runner> {
    const [session, database] = [await Session.open(url), `sweep_${process.pid}`];
    const columns = VALUE_TYPES.map(({ name, definition }) => `${name} ${definition} NULL`);
    for (const sql of [
      SETTINGS,
      `CREATE DATABASE ${database}`,
      `USE ${database}`,
      ...createTables(!isMySql),
      `CREATE TABLE fired (n INT, step INT, ${columns.join(', ')})`,
    ])
      await session.rows(sql);
    return new Runner(session, database, isMySql);
  }

  /** Returns the answer to each case. All have the same form. */
  async run(cases: readonly Case[]): Promise<Answer[]> {
    const { form } = cases[0] as Case;
    const session = this.#session;
    await this.#createPrograms(form, cases);
    await session.rows('BEGIN');
    const answers: Answer[] = [];
    for (const [n, each] of cases.entries()) answers.push(await this.#runCase(each, n));
    const target = form.role === 'assignment' ? form.column : RESULT_COLUMN;
    for (const [n, stored] of await session.rows(`SELECT n, ${target} FROM r ORDER BY n, row_id`)) {
      const answer = answers[Number(n)] as Answer;
      if (typeof answer === 'number') throw new Error(`a write failed with ${answer}, and stored a row`);
      answers[Number(n)] = [...answer, stored ?? null];
    }
    await session.rows('ROLLBACK');
    for (const clause of CLAUSES[form.role]) session.unprepare(statementOf(form, clause, '?', '?'));
    return answers;
  }

  /** Creates a procedure and a trigger, each with a branch for every type. */
  async #createPrograms(form: Form, cases: readonly Case[]): Promise<void> {
    const branches = (statements: readonly string[]): string =>
      statements.map((sql, step) => `WHEN ${step} THEN ${sql};`).join(' ');
    if (cases.some(({ source }) => source === 'variable')) {
      // MySQL reads a large unsigned user variable as negative here.
      const initial = (name: string): string => (name === 'v_unsigned' ? 'CONCAT(@v)' : '@v');
      const statements = VALUE_TYPES.flatMap(({ name, definition }) =>
        CLAUSES[form.role].map(
          (clause) =>
            `BEGIN DECLARE ${name} ${definition} DEFAULT ${initial(name)}; ${statementOf(form, clause, name, 'case_number')}; END`,
        ),
      );
      await this.#session.rows('DROP PROCEDURE IF EXISTS p');
      await this.#session.rows(
        `CREATE PROCEDURE p(case_number INT, step INT) CASE step ${branches(statements)} END CASE`,
      );
    }
    if (cases.some(({ source }) => source === 'NEW')) {
      const statements = VALUE_TYPES.map(({ name }) => statementOf(form, 'write', `NEW.${name}`, 'NEW.n'));
      await this.#session.rows('DROP TRIGGER IF EXISTS fire');
      await this.#session.rows(
        `CREATE TRIGGER fire AFTER INSERT ON fired FOR EACH ROW CASE NEW.step ${branches(statements)} END CASE`,
      );
    }
  }

  async #runCase({ form, value, source, clause, binding }: Case, n: number): Promise<Answer> {
    const session = this.#session;
    const { type, literal } = value;
    const [position, step] = [VALUES.indexOf(value), VALUE_TYPES.indexOf(type)];
    if (source.endsWith('variable') && this.#userVariable !== literal) {
      await session.rows(`SET @v = ${literal}`);
      this.#userVariable = literal;
    }
    switch (source) {
      case 'column':
        return session.query(statementOf(form, clause, type.name, String(n), position));
      case 'literal':
        return session.query(statementOf(form, clause, literal.startsWith('-') ? `(${literal})` : literal, String(n)));
      case 'string literal':
        return session.query(statementOf(form, clause, `'${value.text}'`, String(n)));
      case 'user variable':
        return session.query(statementOf(form, clause, '@v', String(n)));
      case 'variable': {
        const clauses = CLAUSES[form.role];
        return session.query(`CALL p(${n}, ${step * clauses.length + clauses.indexOf(clause)})`);
      }
      case 'NEW':
        return session.query(`INSERT INTO fired (n, step, ${type.name}) VALUES (${n}, ${step}, ${literal})`);
      case 'parameter': {
        const sql = statementOf(form, clause, '?', '?');
        const values = Array.from(form.text.matchAll(new RegExp(HOLE, 'g')), () => binding?.wire);
        const answer = await session.execute(sql, clause === 'write' ? [String(n), ...values] : values);
        if (this.#isMySql) session.unprepare(sql);
        return answer;
      }
    }
  }

  async close(): Promise<void> {
    await this.#session.rows(`DROP DATABASE ${this.#database}`);
    await this.#session.close();
  }
}
