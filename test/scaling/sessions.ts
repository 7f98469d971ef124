/** The shapes that grow the state of a session, or the accounts of a server. */

import { after, each, linear, list, refused, rows, type Shape, wide } from './shape.ts';

const users = (count: number, id: string): string => list(count, `${id}_#`);

export const SESSIONS: readonly Shape[] = [
  linear('statements in one text', 10_000, (n) => list(n, 'DO #', '; ')),
  linear('DO', 50_000, (n) => `DO ${list(n, '#')}`),
  linear('SET of user variables', 20_000, (n) => `SET ${list(n, '@v# = # + 1')}`),
  linear('SET of system variables', 20_000, (n) => `SET ${list(n, 'sql_select_limit = §')}`),
  linear('EXECUTE USING', 20_000, (n) => [
    `PREPARE s FROM 'SELECT 1 IN (${list(n, '?')})'`,
    `EXECUTE s USING ${list(n, '@v#')}`,
  ]),
  linear('huge SET', 300_000, (n) => `SET ${list(n, '@v = #')}`),
  linear('passwords', 500, (n, id) => `CREATE USER ${list(n, `${id}_# IDENTIFIED BY 'secret#'`)}`),
  linear(
    'account options',
    50_000,
    (n, id) => `CREATE USER ${id} WITH ${list(n, 'MAX_QUERIES_PER_HOUR #', ' ')} ${list(n, 'ACCOUNT LOCK', ' ')}`,
  ),
  linear('chain of roles', 1_000, (n, id) =>
    after(
      [`CREATE ROLE ${users(n + 1, id)}`],
      [...each(n, `GRANT ${id}_# TO ${id}_§`), `SHOW GRANTS FOR ${id}_${n} USING ${id}_${n - 1}`],
    ),
  ),
  linear('replication filters', 20_000, (n) => [
    `CHANGE REPLICATION FILTER REPLICATE_DO_DB = (${list(n, 'd#')})`,
    'CHANGE REPLICATION FILTER REPLICATE_DO_DB = ()',
  ]),
  linear('modes', 200_000, (n) => `SET sql_mode = '${list(n, 'ANSI', ',')}'`),
  linear('GET DIAGNOSTICS', 20_000, (n) => `GET DIAGNOSTICS ${list(n, '@v# = NUMBER')}`),
  linear('prepared statements', 5_000, (n) => each(n, "PREPARE s# FROM 'SELECT a + # FROM o'")),
  linear('savepoints', 5_000, (n) =>
    after('BEGIN', [...each(n, 'SAVEPOINT s#'), ...each(n, 'ROLLBACK TO s#').reverse()]),
  ),
  refused('savepoints', 10_001, 1041, (n) => after(['BEGIN', list(n - 1, 'SAVEPOINT s#', '; ')], 'SAVEPOINT s')),
  linear('named locks', 5_000, (n, id) => [`DO ${list(n, `GET_LOCK('${id}#', 0)`)}`, 'DO RELEASE_ALL_LOCKS()']),
  linear('range locks', 2_000, (n) =>
    after([...rows(n), 'BEGIN'], each(n, 'SELECT * FROM r WHERE a BETWEEN # AND § FOR SHARE')),
  ),
  linear('handlers', 1_000, (n) => each(n, 'HANDLER o OPEN h#')),
  linear('temporary tables', 500, (n) => each(n, 'CREATE TEMPORARY TABLE x# (a INT)')),
  linear(
    'GTID intervals',
    30_000,
    (n) => `DO GTID_SUBTRACT(${list(2, `'3e11fa47-71ca-11e1-9e33-c80aa9429562:${list(n, '§0', ':')}'`)})`,
  ),
  linear('accounts', 1_000, (n, id) => [
    `CREATE USER ${users(n, id)}`,
    `ALTER USER ${users(n, id)} ACCOUNT LOCK`,
    `DROP USER ${users(n, id)}`,
  ]),
  linear('renamed accounts', 1_000, (n, id) =>
    after(`CREATE USER ${users(n, id)}`, `RENAME USER ${list(n, `${id}_# TO ${id}_x#`)}`),
  ),
  linear('grantees', 1_000, (n, id) =>
    after(`CREATE USER ${users(n, id)}`, [
      `GRANT SELECT ON o TO ${users(n, id)}`,
      `REVOKE SELECT ON o FROM ${users(n, id)}`,
    ]),
  ),
  linear('grants to one account', 1_000, (n, id) =>
    after(`CREATE USER ${id}`, each(n, `GRANT SELECT ON d#.* TO ${id}`)),
  ),
  linear('granted columns', 4_000, (n, id) =>
    after(
      [...wide(n), `CREATE USER ${id}`],
      [`GRANT SELECT (${list(n, 'c#')}) ON w TO ${id}`, `SHOW GRANTS FOR ${id}`],
    ),
  ),
  linear('granted privileges', 50_000, (n, id) =>
    after(`CREATE USER ${id}`, `GRANT ${list(n, 'SELECT')} ON o TO ${id}`),
  ),
  linear('granted roles', 1_000, (n, id) =>
    after(`CREATE ROLE ${id}, ${users(n, id)}`, [
      `GRANT ${users(n, id)} TO ${id}`,
      `SET DEFAULT ROLE ${users(n, id)} TO ${id}`,
      `SHOW GRANTS FOR ${id} USING ${users(n, id)}`,
    ]),
  ),
];
