/** The databases and accounts that the cases of `statement-cases.ts` run against, on Shoal or on MySQL. */

import { type Connection, createConnection } from 'mysql2/promise';
import type { StatementCase } from './statement-cases.ts';

export interface CaseServer {
  /** For createConnection, without the user. */
  readonly address: { readonly host: string; readonly port: number };
  /** Whether it is a MySQL server rather than Shoal. */
  readonly isMysql: boolean;
}

const ACCOUNTS = 'other@localhost, new@localhost, part, new';

const SCHEMA: readonly string[] = [
  'DROP DATABASE IF EXISTS d',
  'DROP DATABASE IF EXISTS new',
  'CREATE DATABASE d',
  'CREATE TABLE d.t (a INT PRIMARY KEY, b INT)',
  'INSERT INTO d.t VALUES (1, 1), (2, 2)',
  'CREATE TABLE d.s LIKE d.t',
  'INSERT INTO d.s VALUES (5, 5)',
  'CREATE VIEW d.v AS SELECT a, b FROM d.t',
  `DROP USER IF EXISTS ${ACCOUNTS}`,
  'CREATE USER other@localhost',
  'CREATE ROLE part',
];

/** After these, the schema and the accounts do not have to be recreated. */
const LEAVES_NO_TRACE: ReadonlySet<string> = new Set(
  'query explain show describe-table help do use prepare execute deallocate set lock-tables unlock-tables handler'.split(
    ' ',
  ),
);

/** The option to grant belongs to each dynamic privilege, so it comes with all that are granted at its level. */
function grantTexts(needs: readonly string[]): readonly string[] {
  const split = needs.map((need) => need.split(' ON '));
  const grantable = new Set(split.filter(([privilege]) => privilege === 'GRANT OPTION').map(([, level]) => level));
  return split.map(([privilege, level]) => {
    const what = privilege === 'GRANT OPTION' ? 'USAGE' : privilege;
    return `GRANT ${what} ON ${level} TO u@localhost${grantable.has(level) ? ' WITH GRANT OPTION' : ''}`;
  });
}

/** Returns 'ok', or the number and the message of the error. */
export async function outcome(run: () => Promise<unknown>): Promise<string> {
  try {
    await run();
    return 'ok';
  } catch (error) {
    if (!(error instanceof Error) || !('errno' in error)) throw error;
    return `${error.errno} ${error.message}`;
  }
}

export class CaseFixture {
  readonly root: Connection;
  readonly server: CaseServer;
  /** The `before` statements that the schema was last built with; undefined once a statement may have changed it. */
  #built: string | undefined;

  private constructor(root: Connection, server: CaseServer) {
    this.root = root;
    this.server = server;
  }

  static async open(server: CaseServer): Promise<CaseFixture> {
    const fixture = new CaseFixture(await createConnection({ ...server.address, user: 'root' }), server);
    await fixture.run(['SET GLOBAL log_bin_trust_function_creators = ON']);
    return fixture;
  }

  async close(): Promise<void> {
    await this.run([
      ...SCHEMA.slice(0, 2),
      `DROP USER IF EXISTS u@localhost, ${ACCOUNTS}`,
      'SET GLOBAL log_bin_trust_function_creators = DEFAULT',
    ]);
    await this.root.end();
  }

  /** Runs statements as root. */
  async run(statements: readonly string[]): Promise<void> {
    for (const sql of statements) await this.root.query(sql);
  }

  connect(user: 'root' | 'u'): Promise<Connection> {
    return createConnection({ ...this.server.address, user });
  }

  /** Builds what the case expects to find, and the account `u` with these privileges only. */
  async prepare({ before = [], afterGrants = [] }: StatementCase, needs: readonly string[]): Promise<void> {
    if (this.#built !== before.join()) await this.run([...SCHEMA, ...before]);
    this.#built = before.join();
    await this.run([
      'DROP USER IF EXISTS u@localhost',
      'CREATE USER u@localhost',
      ...grantTexts(needs),
      ...afterGrants,
    ]);
  }

  /** Records how the statement of a case ended. */
  ended({ kind }: StatementCase, result: string): void {
    if (result === 'ok' && !LEAVES_NO_TRACE.has(kind)) this.#built = undefined;
  }

  /** Returns the error that the statement ends with once it is allowed, or undefined if it succeeds. */
  ownError({ error, missing }: StatementCase): number | undefined {
    return this.server.isMysql ? error : (missing ?? error);
  }
}
