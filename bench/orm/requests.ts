/** What the helpdesk sends for its requests. Values are part of the text, as ORMs write them. */

import type { Connection } from 'mysql2/promise';
import { connect } from '../oltp/side-by-side.ts';
import type { Target } from '../oltp/sysbench.ts';
import { COMMENTS_PER_TICKET, DATABASE, prose, type Sizes, scatter, TAGS, timeOf, token } from './helpdesk.ts';

export interface Request {
  readonly name: string;
  /** `turn` differs in each call for one server, and determines the values. */
  send(connection: Connection, turn: number, target: Target): Promise<unknown>;
}

/** The client does not convert the values, which leaves more of the machine to the servers. */
function query(name: string, text: (turn: number) => string): Request {
  return { name, send: (to, turn) => to.query({ sql: text(turn), rowsAsArray: true, typeCast: false }) };
}

function transaction(name: string, texts: (turn: number) => readonly string[]): Request {
  return {
    name,
    send: async (to, turn) => {
      for (const text of ['BEGIN', ...texts(turn), 'COMMIT']) await to.query(text);
    },
  };
}

function listOf(count: number, item: (i: number) => number | string): string {
  return Array.from({ length: count }, (_, i) => item(i)).join(', ');
}

function reads({ teams, people, tickets }: Sizes): Request[] {
  return [
    query('a person by token', (n) => `SELECT * FROM people WHERE token = '${token(scatter(n, people), 40)}' LIMIT 1`),
    query(
      'comments with authors',
      (n) => `SELECT c.*, p.name FROM comments c JOIN people p ON p.id = c.author_id
        WHERE c.ticket_id = ${scatter(n, tickets)} ORDER BY c.created_at`,
    ),
    query('rows through an index', (n) => `SELECT * FROM tickets WHERE assignee_id = ${10 * scatter(n, people / 10)}`),
    query(
      'a filter behind an index',
      (n) => `SELECT id, subject FROM tickets WHERE team_id = ${scatter(n, teams)} AND status = 'open'
        AND priority = 4 AND due_on IS NOT NULL`,
    ),
    query(
      'a report of a team',
      (n) =>
        `SELECT priority, COUNT(*), AVG(hours) FROM tickets WHERE team_id = ${scatter(n, teams)} GROUP BY priority`,
    ),
    query(
      'preloading 30 parents',
      (n) => `SELECT * FROM people WHERE id IN (${listOf(30, (i) => scatter(30 * n + i, people))})`,
    ),
    query(
      'preloading children',
      (n) => `SELECT * FROM comments WHERE ticket_id IN (${listOf(20, (i) => scatter(20 * n + i, tickets))})`,
    ),
    query(
      'a page in index order',
      (n) => `SELECT t.*, r.name, a.name FROM tickets t JOIN people r ON r.id = t.requester_id
        LEFT JOIN people a ON a.id = t.assignee_id WHERE t.team_id = ${scatter(n, teams)} AND t.status = 'closed'
        ORDER BY t.updated_at DESC LIMIT 30 OFFSET ${30 * (n % 12)}`,
    ),
    query(
      'a sorted page',
      (
        n,
      ) => `SELECT t.id, t.subject, t.description, r.email, a.name FROM tickets t JOIN people r ON r.id = t.requester_id
        LEFT JOIN people a ON a.id = t.assignee_id WHERE t.team_id = ${scatter(n, teams)} AND t.status = 'pending'
        ORDER BY t.hours DESC, t.id LIMIT 20 OFFSET ${20 * (n % 3)}`,
    ),
    query(
      'tags of a page',
      (n) => `SELECT x.ticket_id, g.* FROM tags g JOIN taggings x ON x.tag_id = g.id
        WHERE x.ticket_id IN (${listOf(25, (i) => scatter(25 * n + i, tickets))})`,
    ),
    query(
      'a count with EXISTS',
      (n) => `SELECT COUNT(*) FROM tickets t WHERE t.assignee_id = ${10 * scatter(n, people / 10)}
        AND EXISTS (SELECT 1 FROM taggings x WHERE x.ticket_id = t.id AND x.tag_id = ${scatter(n, TAGS)})`,
    ),
    query(
      'a batch of 1,000 rows',
      (n) => `SELECT * FROM tickets WHERE id > ${scatter(n, tickets - 1000)} ORDER BY id LIMIT 1000`,
    ),
  ];
}

function writes({ people, tickets }: Sizes): Request[] {
  return [
    query('touching a row', (n) => `UPDATE people SET last_seen_at = ${timeOf(n)} WHERE id = ${scatter(n, people)}`),
    transaction('a reply', (n) => [
      `SELECT * FROM tickets WHERE id = ${scatter(n, tickets)} FOR UPDATE`,
      'SAVEPOINT reply',
      `INSERT INTO comments VALUES ('${token(tickets * COMMENTS_PER_TICKET + n, 26)}', ${tickets + n},
        ${scatter(n, people)}, '${prose(n, 25)}', TRUE, NOW())`,
      'RELEASE SAVEPOINT reply',
      `UPDATE tickets SET version = version + 1, updated_at = ${timeOf(scatter(n, tickets))} + INTERVAL ${n} SECOND
        WHERE id = ${scatter(n, tickets)}`,
    ]),
    query('notifying 20 people', (n) => {
      const row = (i: number): string => `(${scatter(20 * n + i, people)}, ${scatter(n, tickets)}, 'reply', NOW(6))`;
      return `INSERT INTO notifications (person_id, ticket_id, kind, created_at) VALUES ${listOf(20, row)}`;
    }),
    {
      name: 'a job, queued and done',
      send: async (to, n) => {
        await to.query(`INSERT INTO jobs VALUES (${n}, 'mail', '${prose(n, 30)}', NOW())`);
        await to.query(`DELETE FROM jobs WHERE id = ${n}`);
      },
    },
  ];
}

function connections({ people }: Sizes): Request[] {
  const work = async (to: Connection, n: number): Promise<void> => {
    await to.query('SET NAMES utf8mb4');
    await to.query("SET time_zone = '+00:00', sql_mode = 'TRADITIONAL'");
    await to.query(`SELECT * FROM people WHERE id = ${scatter(n, people)}`);
  };
  return [
    {
      name: 'a new connection',
      send: async (_, n, target) => {
        const connection = await connect(target, DATABASE);
        await work(connection, n);
        await connection.end();
      },
    },
    {
      name: 'a reset connection',
      send: async (to, n) => {
        await to.reset();
        await work(to, n);
      },
    },
  ];
}

export function everydayRequests(sizes: Sizes): readonly Request[] {
  return [...reads(sizes), ...writes(sizes), ...connections(sizes)];
}

/** Each statement has a table alias of its own, so no cache has its syntax tree or its plan. */
export function unseenRequests({ people, tickets }: Sizes): readonly Request[] {
  const unseen = (name: string, text: (t: string, turn: number) => string): Request =>
    query(name, (turn) => text(`t${turn}`, turn));
  return [
    unseen('a primary key', (t, n) => `SELECT ${t}.* FROM people ${t} WHERE ${t}.id = ${scatter(n, people)} LIMIT 21`),
    unseen(
      'an index and an order',
      (t, n) => `SELECT ${t}.id, ${t}.body FROM comments ${t} WHERE ${t}.ticket_id = ${scatter(n, tickets)}
        AND ${t}.is_public ORDER BY ${t}.created_at DESC`,
    ),
    unseen(
      'three joins',
      (t, n) => `SELECT ${t}.subject, m.name, r.email, a.email FROM tickets ${t} JOIN teams m ON m.id = ${t}.team_id
        JOIN people r ON r.id = ${t}.requester_id LEFT JOIN people a ON a.id = ${t}.assignee_id
        WHERE ${t}.id = ${scatter(n, tickets)}`,
    ),
    unseen(
      'an annotation',
      (t, n) => `SELECT ${t}.id, CASE WHEN ${t}.priority > 2 THEN 'high' ELSE 'low' END,
        (SELECT COUNT(*) FROM comments c WHERE c.ticket_id = ${t}.id) FROM tickets ${t} WHERE ${t}.id = ${scatter(n, tickets)}`,
    ),
    unseen(
      'an aggregate',
      (
        t,
        n,
      ) => `SELECT ${t}.status, MAX(${t}.created_at) FROM tickets ${t} WHERE ${t}.requester_id = ${scatter(n, people)}
        GROUP BY ${t}.status HAVING COUNT(*) > 1`,
    ),
    unseen(
      'an update',
      (t, n) => `UPDATE people ${t} SET ${t}.last_seen_at = ${timeOf(n)} WHERE ${t}.id = ${scatter(n, people)}`,
    ),
  ];
}
