/** The output of the command `status`. */

import type { ServerSession } from './server-session.ts';

const SESSION_QUERY = `SELECT CURRENT_USER(), VERSION(), @@version_comment, @@character_set_client, @@character_set_results,
  @@time_zone, @@sql_mode LIMIT 1`;

function durationText(seconds: number): string {
  const [days, hours, minutes] = [seconds / 86_400, (seconds / 3600) % 24, (seconds / 60) % 60].map(Math.floor);
  return `${days === 0 ? '' : `${days} d `}${hours} h ${minutes} min ${seconds % 60} s`;
}

/** `settings` are the shell's own, by their labels. */
export async function statusText(session: ServerSession, settings: Readonly<Record<string, string>>): Promise<string> {
  const transaction = session.isInTransaction ? 'open' : 'none';
  const [[user, version, comment, client, results, zone, mode] = []] = await session.rows(SESSION_QUERY);
  const status = await session.rows("SHOW STATUS WHERE Variable_name IN ('Ssl_cipher', 'Uptime')");
  const statusOf = (name: string): string | undefined => status.find(([each]) => each === name)?.[1];
  const lines = Object.entries({
    'Connection id': session.connectionId,
    'Current database': session.database ?? '(none)',
    'Current user': user,
    Connection: session.address,
    TLS: statusOf('Ssl_cipher') || 'not in use',
    'Server version': `${version} ${comment}`,
    Uptime: durationText(Number(statusOf('Uptime'))),
    Transaction: `${transaction}, autocommit ${session.isAutocommit ? 'on' : 'off'}`,
    'Character set': client === results ? client : `${client}, results in ${results}`,
    'Time zone': zone,
    'SQL mode': mode,
    ...settings,
  });
  return `${lines.map(([label, value]) => `${`${label}:`.padEnd(18)}${value}\n`).join('')}\n`;
}
