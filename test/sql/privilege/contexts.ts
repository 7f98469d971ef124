/**
 * The places in which a statement can run. In each of them the rights that count are those of the account `u`. The other party,
 * whether it calls the program or has defined it, is root, so that a check against the wrong account lets the statement pass.
 */

import type { Connection } from 'mysql2/promise';
import { outcome } from './case-fixture.ts';

/** One statement to run in a context. */
export interface Attempt {
  readonly sql: string;
  /** These run before it in the same session. */
  readonly first: readonly string[];
  /** The database of the stored program, if the context has one. */
  readonly home: string;
}

export interface Context {
  readonly name: string;
  /** The account of the connection. */
  readonly caller: 'root' | 'u';
  /** Returns the statements with which root creates the stored program. */
  create?(attempt: Attempt): readonly string[];
  /** Returns the statement that removes it. */
  drop?(attempt: Attempt): string;
  /** Returns the grant that `u` needs for the program to start. */
  grant?(attempt: Attempt): string;
  /** Returns what `outcome` does. */
  run(connection: Connection, attempt: Attempt): Promise<string>;
}

function quoted(sql: string): string {
  return `'${sql.replaceAll("'", "''")}'`;
}

function client(name: string, send: (connection: Connection, sql: string) => Promise<unknown>): Context {
  return {
    name,
    caller: 'u',
    async run(connection, { first, sql }) {
      for (const text of first) await connection.query(text);
      return outcome(() => send(connection, sql));
    },
  };
}

function block({ first, sql }: Attempt): string {
  return `BEGIN ${[...first, sql].map((text) => `${text}; `).join('')}END`;
}

/** Functions and triggers cannot return rows, so a query becomes a cursor. */
function withoutResult(attempt: Attempt): string {
  if (!/^(SELECT|TABLE|WITH)\b/.test(attempt.sql)) return block(attempt);
  return block({ ...attempt, sql: `BEGIN DECLARE c CURSOR FOR ${attempt.sql}; OPEN c; END` });
}

function dynamically(attempt: Attempt): string {
  return block({ ...attempt, sql: `PREPARE inner_statement FROM ${quoted(attempt.sql)}; EXECUTE inner_statement` });
}

function routine(
  name: string,
  type: 'PROCEDURE' | 'FUNCTION',
  security: 'DEFINER' | 'INVOKER',
  body: (attempt: Attempt) => string,
): Context {
  const definer = security === 'DEFINER' ? 'u' : 'root';
  const head = (home: string): string => `CREATE DEFINER = ${definer}@localhost ${type} ${home}.context()`;
  return {
    name: `${name} as ${security.toLowerCase()}`,
    caller: security === 'DEFINER' ? 'root' : 'u',
    create: (attempt) => [
      type === 'PROCEDURE'
        ? `${head(attempt.home)} SQL SECURITY ${security} ${body(attempt)}`
        : `${head(attempt.home)} RETURNS INT SQL SECURITY ${security} BEGIN ${body(attempt)}; RETURN 1; END`,
    ],
    drop: ({ home }) => `DROP ${type} IF EXISTS ${home}.context`,
    grant: ({ home }) => `EXECUTE ON ${type} ${home}.context`,
    run: (connection, { home }) =>
      outcome(() => connection.query(`${type === 'PROCEDURE' ? 'CALL' : 'DO'} ${home}.context()`)),
  };
}

const TRIGGER: Context = {
  name: 'trigger',
  caller: 'root',
  create: (attempt) => [
    `CREATE TABLE ${attempt.home}.context (a INT)`,
    `CREATE DEFINER = u@localhost TRIGGER ${attempt.home}.context BEFORE INSERT ON ${attempt.home}.context FOR EACH ROW ${withoutResult(attempt)}`,
  ],
  drop: ({ home }) => `DROP TABLE IF EXISTS ${home}.context`,
  grant: ({ home }) => `TRIGGER ON ${home}.context`,
  run: (connection, { home }) => outcome(() => connection.query(`INSERT INTO ${home}.context VALUES (1)`)),
};

/** Runs the disabled event `context` of a database once. It may return before the event has ended. */
export type EventStarter = (root: Connection, database: string) => Promise<unknown>;

/** An event has no client, so it writes its outcome into `own.outcome`. */
function event(start: EventStarter): Context {
  const record = (value: string): string => `ROLLBACK; INSERT INTO own.outcome VALUES (${value})`;
  const failure = `GET DIAGNOSTICS CONDITION 1 @errno = MYSQL_ERRNO, @text = MESSAGE_TEXT; ${record("CONCAT(@errno, ' ', @text)")}`;
  return {
    name: 'event',
    caller: 'root',
    create: (attempt) => [
      'DELETE FROM own.outcome',
      `CREATE DEFINER = u@localhost EVENT ${attempt.home}.context ON SCHEDULE EVERY 1 YEAR DISABLE DO BEGIN
        DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN ${failure}; END; ${withoutResult(attempt)}; ${record("'ok'")}; END`,
    ],
    drop: ({ home }) => `DROP EVENT IF EXISTS ${home}.context`,
    grant: ({ home }) => `EVENT ON ${home}.*`,
    async run(connection, { home }) {
      await start(connection, home);
      const [[rows]] = (await connection.query({ sql: 'CALL own.await_outcome()', rowsAsArray: true })) as unknown as [
        [[string][]],
      ];
      return rows[0]?.[0] ?? 'the event did not end';
    },
  };
}

export function allContexts(startEvent: EventStarter): readonly Context[] {
  return [
    client('text', (connection, sql) => connection.query(sql)),
    client('binary protocol', (connection, sql) => connection.execute(sql)),
    client('PREPARE', async (connection, sql) => {
      await connection.query(`PREPARE outer_statement FROM ${quoted(sql)}`);
      await connection.query('EXECUTE outer_statement');
    }),
    ...(['DEFINER', 'INVOKER'] as const).flatMap((security) => [
      routine('procedure', 'PROCEDURE', security, block),
      routine('PREPARE in a procedure', 'PROCEDURE', security, dynamically),
      routine('function', 'FUNCTION', security, withoutResult),
    ]),
    TRIGGER,
    event(startEvent),
  ];
}
