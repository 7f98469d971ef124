/**
 * Runs a statement in a stored procedure with its values in variables, or in a trigger with its values in NEW. A string
 * variable has the coercibility of a column, so the reference reads that value from a column of the same type.
 */

import type { Answer, Server } from '../answers.ts';
import { mapParameters, type Piece, print } from '../piece.ts';

const STRING_TYPES = [
  'VARCHAR(300) CHARSET utf8mb4 COLLATE utf8mb4_bin',
  'VARCHAR(300) CHARSET utf8mb4 COLLATE utf8mb4_bin',
  'VARCHAR(300) CHARSET utf8mb3 COLLATE utf8mb3_bin',
  'VARBINARY(300)',
];
const TEMPORAL = /^'-?\d+[-:]\d/;
/** A string that every sql_mode lets a DATETIME variable hold. */
const PLAIN_DATE = /^'[1-9]\d{3}-(?!00)\d\d-(?!00)\d\d(?: \d\d:\d\d:\d\d(?:\.\d{1,6})?)?'$/;
/** Beside a TIME column, only a literal is converted, so the variable must be a TIME. */
const PLAIN_TIME = /^'-?\d+:\d\d:\d\d(?:\.\d{1,6})?'$/;
const CHANGE = /^(UPDATE|DELETE|INSERT|REPLACE) /;

/** Joins the values of a statement, which are the same with and without a BATCH clause. */
function parameterText(part: Piece | string): string {
  if (typeof part === 'string') return '';
  return part.redraw === undefined ? part.parts.map(parameterText).join('') : print(part);
}

/** Returns a position in `STRING_TYPES`, or undefined if the literal is no text. A statement uses a single type. */
function stringTypeOf(literal: string, statement: Piece): number | undefined {
  if (!literal.startsWith("'") || TEMPORAL.test(literal)) return undefined;
  const text = parameterText(statement);
  return /[\u{10000}-\u{10ffff}]/u.test(text) ? 0 : text.length % STRING_TYPES.length;
}

function variableTypeOf(literal: string, statement: Piece): string | undefined {
  if (literal === 'NULL') return undefined;
  if (literal.startsWith("X'")) return 'VARBINARY(300)';
  if (PLAIN_TIME.test(literal)) return 'TIME(6)';
  if (PLAIN_DATE.test(literal) && parameterText(statement).length % 3 > 0) return 'DATETIME(6)';
  if (literal.startsWith("'")) return STRING_TYPES[stringTypeOf(literal, statement) ?? 0];
  if (literal.includes('e')) return 'DOUBLE';
  if (literal.includes('.')) return `DECIMAL(40, ${literal.length - literal.indexOf('.') - 1})`;
  return BigInt(literal) < 2n ** 63n ? 'BIGINT' : 'BIGINT UNSIGNED';
}

/** Returns the first error or the last result. CALL reports the affected rows without details, so they are removed. */
async function runSteps(server: Server, steps: readonly string[], last: string): Promise<Answer> {
  for (const step of steps) {
    const answer = await server.run(step);
    if (answer.error !== undefined) return answer;
  }
  const answer = await server.run(last);
  return answer.outcome === undefined ? answer : { ...answer, outcome: answer.outcome.replace(/ .*/, '') };
}

interface Program {
  readonly body: string;
  /** The names and types of the variables. */
  readonly declarations: readonly string[];
  readonly values: readonly string[];
}

function programOf(statement: Piece, prefix: string): Program {
  const values: string[] = [];
  const declarations: string[] = [];
  const body = mapParameters(statement, (literal) => {
    const type = variableTypeOf(literal, statement);
    if (type === undefined) return literal;
    const name = `argument${values.push(literal)}`;
    declarations.push(`${name} ${type}`);
    return prefix + name;
  });
  return { body: print(body), declarations, values };
}

type Runner = (statement: Piece, isRepeated?: boolean) => Promise<Answer>;

/** The procedure is kept for a repeated statement, so that its plan runs with other values. */
export function procedureRunner(server: Server): Runner {
  let created: string | undefined;
  return async (statement, isRepeated = false) => {
    const { body, declarations, values } = programOf(statement, '');
    const create = `CREATE PROCEDURE p(${declarations.join(', ')}) ${body}`;
    const steps = isRepeated && create === created ? [] : ['DROP PROCEDURE IF EXISTS p', create];
    const answer = await runSteps(server, steps, `CALL p(${values.join(', ')})`);
    created = answer.error === undefined ? create : undefined;
    return answer;
  };
}

/** A trigger returns no rows, so it runs only changes, and a procedure runs the other statements. */
export function triggerRunner(server: Server): Runner {
  const inProcedure = procedureRunner(server);
  return async (statement) => {
    if (!CHANGE.test(print(statement))) return inProcedure(statement);
    const { body, declarations, values } = programOf(statement, 'NEW.');
    const steps = [
      'DROP TABLE IF EXISTS fired',
      `CREATE TABLE fired (${['fired_id INT', ...declarations].join(', ')})`,
      `CREATE TRIGGER fire AFTER INSERT ON fired FOR EACH ROW BEGIN ${body}; SET @changed = ROW_COUNT(); END`,
    ];
    const answer = await runSteps(server, steps, `INSERT INTO fired VALUES (${['1', ...values].join(', ')})`);
    if (answer.error !== undefined) return answer;
    return { ...answer, outcome: (await server.run('SELECT @changed')).rows[0]?.[0] ?? '' };
  };
}

export function runWithStringsInColumns(server: Server, statement: Piece): Promise<Answer> {
  const steps: string[] = [];
  const query = mapParameters(statement, (literal) => {
    const type = stringTypeOf(literal, statement);
    if (type === undefined) return literal;
    const id = steps.length;
    steps.push(`REPLACE INTO arguments (id, s${type}) VALUES (${id}, ${literal})`);
    return `(SELECT s${type} FROM arguments WHERE arguments.id = ${id})`;
  });
  const columns = STRING_TYPES.map((type, i) => `s${i} ${type}`).join(', ');
  if (steps.length > 0) steps.unshift(`CREATE TABLE IF NOT EXISTS arguments (id INT PRIMARY KEY, ${columns})`);
  return runSteps(server, steps, print(query));
}
