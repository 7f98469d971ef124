/**
 * The format of privilege scripts, in which several accounts run statements in order. A line `name: statement` runs in
 * the session of that name, which is opened on first use by the account before the dot (`app.2` is another session of
 * `app`). The indented lines that follow are the result: rows, `ok`, `nothing` for no rows, or an error, possibly from
 * the login. A password follows a slash (`app.2/secret`). Sessions named like `app.old` use a client that cannot handle
 * expired passwords.
 */

import { type Connection, createConnection } from 'mysql2/promise';

export interface ScriptStep {
  readonly session: string;
  readonly sql: string;
  readonly answer: readonly string[];
}

export type ServerAddress = { readonly host: string; readonly port: number };

export function parseScript(text: string): readonly ScriptStep[] {
  const steps: (ScriptStep & { readonly answer: string[] })[] = [];
  for (const line of text.split('\n')) {
    if (line.trim() === '') continue;
    if (line.startsWith('  ')) {
      steps.at(-1)?.answer.push(line.slice(2));
      continue;
    }
    const [, session, sql] = /^([\w./]+): (.*)$/.exec(line) ?? [];
    if (session === undefined || sql === undefined) throw new Error(`not a step: ${line}`);
    steps.push({ session, sql, answer: [] });
  }
  return steps;
}

export function printScript(steps: readonly ScriptStep[]): string {
  return steps
    .map(({ session, sql, answer }) => `${session}: ${sql}\n${answer.map((line) => `  ${line}\n`).join('')}`)
    .join('');
}

async function answerOf(connection: Promise<Connection>, sql: string): Promise<readonly string[]> {
  try {
    const [result] = await (await connection).query({ sql, rowsAsArray: true });
    if (!Array.isArray(result)) return ['ok'];
    // CALL returns a list of results, of which the first one is shown.
    const rows = sql.startsWith('CALL') ? result[0] : result;
    const lines = (rows as unknown[][]).map((row) =>
      row.map((value) => String(value ?? 'NULL').replaceAll('\n', '\\n')).join('|'),
    );
    return lines.length === 0 ? ['nothing'] : lines;
  } catch (error) {
    if (!(error instanceof Error) || !('errno' in error)) throw error;
    return [`error ${error.errno} ${error.message}`];
  }
}

/** Runs the steps on a server and returns them with its results. */
export async function playScript(steps: readonly ScriptStep[], address: ServerAddress): Promise<readonly ScriptStep[]> {
  const sessions = new Map<string, Connection>();
  const open = async (session: string): Promise<Connection> => {
    const [name = '', password = ''] = session.split('/');
    const [user = '', kind = ''] = name.split('.');
    const flags = kind.startsWith('old') ? [] : ['CAN_HANDLE_EXPIRED_PASSWORDS'];
    const connection = sessions.get(session) ?? (await createConnection({ ...address, user, password, flags }));
    sessions.set(session, connection);
    return connection;
  };
  const played: ScriptStep[] = [];
  for (const { session, sql } of steps) played.push({ session, sql, answer: await answerOf(open(session), sql) });
  for (const connection of sessions.values()) connection.destroy();
  return played;
}
