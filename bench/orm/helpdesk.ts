/** The tables and rows of a helpdesk. They have wide rows, several indexes, text keys, and text that is not all ASCII. */

import type { Connection } from 'mysql2/promise';

export const DATABASE = 'helpdesk';
export const STATUSES = ['open', 'pending', 'solved', 'closed', 'closed'] as const;
export const TAGS = 40;
export const COMMENTS_PER_TICKET = 3;
const ROWS_PER_INSERT = 500;
const WORDS = (
  'account invoice refund login broken screen printer delayed parcel upgrade password warranty ' +
  'the of and please thanks again order café Größe cannot since yesterday urgent customer reply attached works error'
).split(' ');

const SCHEMA = [
  `CREATE TABLE teams (id INT AUTO_INCREMENT PRIMARY KEY, slug VARCHAR(50) NOT NULL UNIQUE, name VARCHAR(100) NOT NULL,
    plan ENUM('free', 'team', 'business') NOT NULL, tickets_count INT NOT NULL DEFAULT 0)`,
  `CREATE TABLE people (id BIGINT AUTO_INCREMENT PRIMARY KEY, team_id INT NOT NULL, email VARCHAR(190) NOT NULL UNIQUE,
    name VARCHAR(100) NOT NULL, token CHAR(40) NOT NULL UNIQUE, is_agent BOOLEAN NOT NULL, preferences JSON,
    last_seen_at DATETIME, created_at DATETIME(6) NOT NULL, FOREIGN KEY (team_id) REFERENCES teams (id))`,
  `CREATE TABLE tickets (id BIGINT AUTO_INCREMENT PRIMARY KEY, team_id INT NOT NULL, requester_id BIGINT NOT NULL,
    assignee_id BIGINT, status VARCHAR(12) NOT NULL, priority TINYINT NOT NULL, subject VARCHAR(200) NOT NULL,
    description TEXT, hours DECIMAL(8, 2), due_on DATE, version INT NOT NULL, created_at DATETIME(6) NOT NULL,
    updated_at DATETIME(6) NOT NULL, KEY (team_id, status, updated_at), KEY (assignee_id), KEY (created_at),
    FOREIGN KEY (team_id) REFERENCES teams (id), FOREIGN KEY (requester_id) REFERENCES people (id))`,
  `CREATE TABLE comments (id CHAR(26) PRIMARY KEY, ticket_id BIGINT NOT NULL, author_id BIGINT NOT NULL, body TEXT NOT NULL,
    is_public BOOLEAN NOT NULL, created_at TIMESTAMP NOT NULL, KEY (ticket_id, created_at), KEY (author_id))`,
  'CREATE TABLE tags (id INT PRIMARY KEY, name VARCHAR(40) NOT NULL UNIQUE)',
  'CREATE TABLE taggings (ticket_id BIGINT, tag_id INT, PRIMARY KEY (ticket_id, tag_id), KEY (tag_id))',
  `CREATE TABLE notifications (id BIGINT AUTO_INCREMENT PRIMARY KEY, person_id BIGINT NOT NULL, ticket_id BIGINT NOT NULL,
    kind VARCHAR(20) NOT NULL, read_at DATETIME, created_at DATETIME(6) NOT NULL, KEY (person_id, read_at), KEY (ticket_id))`,
  `CREATE TABLE jobs (id BIGINT AUTO_INCREMENT PRIMARY KEY, queue VARCHAR(30) NOT NULL, payload TEXT NOT NULL,
    run_at DATETIME NOT NULL, KEY (queue, run_at))`,
];

export interface Sizes {
  readonly teams: number;
  readonly people: number;
  readonly tickets: number;
}

export function sizesOf(scale: number): Sizes {
  return { teams: 20 * scale, people: 4000 * scale, tickets: 30_000 * scale };
}

/** Returns a number from 1 to `count` that depends only on `seed`, so that both servers get the same rows. */
export function scatter(seed: number, count: number): number {
  const mixed = Math.imul(seed ^ (seed >>> 15), 0x2c1b_3c6d);
  return 1 + ((Math.imul(mixed ^ (mixed >>> 12), 0x297a_2d39) >>> 4) % count);
}

export function prose(seed: number, words: number): string {
  return Array.from({ length: words }, (_, i) => WORDS[scatter(seed * 131 + i, WORDS.length) - 1]).join(' ');
}

/** Returns a key that is unique for each `serial`, and scattered over the key space. */
export function token(serial: number, length: number): string {
  return `${scatter(serial, 2 ** 27).toString(36)}-${serial}`.padEnd(length, 'x');
}

/** Returns the literal for the time of a ticket. */
export function timeOf(serial: number): string {
  return `'${new Date(Date.UTC(2024, 0, 1) + serial * 300_000).toISOString().slice(0, 19).replace('T', ' ')}'`;
}

async function insertRows(to: Connection, table: string, count: number, row: (id: number) => string): Promise<void> {
  for (let first = 1; first <= count; first += ROWS_PER_INSERT) {
    const rows = Array.from({ length: Math.min(ROWS_PER_INSERT, count + 1 - first) }, (_, i) => `(${row(first + i)})`);
    await to.query(`INSERT INTO ${table} VALUES ${rows.join(', ')}`);
  }
  await to.query(`ANALYZE TABLE ${table}`);
}

export async function loadHelpdesk(to: Connection, { teams, people, tickets }: Sizes): Promise<void> {
  for (const statement of SCHEMA) await to.query(statement);
  await insertRows(to, 'teams', teams, (id) => `${id}, 'team-${id}', 'Team ${id}', ${scatter(id, 3)}, 0`);
  await insertRows(to, 'tags', TAGS, (id) => `${id}, 'tag-${id}'`);
  await insertRows(to, 'people', people, (id) =>
    [
      `${id}, ${scatter(id, teams)}, 'person${id}@example.com', '${prose(id, 2)}', '${token(id, 40)}', ${id % 10 === 0}`,
      `'{"locale": "en", "digest": ${id % 2 === 0}, "columns": ["status", "due_on"]}', NULL, ${timeOf(id)}`,
    ].join(', '),
  );
  await insertRows(to, 'tickets', tickets, (id) =>
    [
      `${id}, ${scatter(id, teams)}, ${scatter(3 * id, people)}, ${id % 7 === 0 ? 'NULL' : 10 * scatter(5 * id, people / 10)}`,
      `'${STATUSES[id % STATUSES.length]}', ${scatter(7 * id, 4)}, '${prose(id, 5)}', '${prose(-id, 20 + (id % 60))}'`,
      `${scatter(id, 4000) / 100}, ${id % 3 === 0 ? `DATE(${timeOf(id + 2000)})` : 'NULL'}, 1, ${timeOf(id)}`,
      timeOf(id + scatter(11 * id, 3000)),
    ].join(', '),
  );
  await insertRows(to, 'comments', tickets * COMMENTS_PER_TICKET, (id) => {
    const ticket = Math.ceil(id / COMMENTS_PER_TICKET);
    const body = prose(id, 10 + (id % 30));
    return `'${token(id, 26)}', ${ticket}, ${scatter(id, people)}, '${body}', ${id % 4 !== 0}, ${timeOf(ticket + (id % 3))}`;
  });
  await insertRows(to, 'taggings', 2 * tickets, (id) => `${(id + 1) >> 1}, ${2 * scatter(id, TAGS / 2) - (id % 2)}`);
}
