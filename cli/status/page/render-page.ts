/** Renders the status page as HTML. The `html` template escapes every value, so user data cannot inject markup. */

import { html, raw } from 'hono/html';
import type { ResultRow } from '../../../sql/index.ts';
import type { Load } from './load-history.ts';
import { PAGE_SCRIPT } from './page-script.ts';
import { PAGE_STYLE } from './page-style.ts';
import type { Answer, ServerView } from './server-view.ts';

type Html = ReturnType<typeof html>;

export interface PageState {
  readonly version: string;
  /** Why the health check fails, or undefined if the server is healthy. */
  readonly problem: string | undefined;
  readonly host: string;
  readonly port: number;
  readonly connections: number;
  readonly load: Load;
  readonly view: ServerView;
  /** The CSRF token that forms on the page send back. */
  readonly token: string;
  /** The Content-Security-Policy nonce for the page's own script and style. */
  readonly nonce: string;
}

interface Column {
  readonly title: string;
  readonly isNumber?: boolean;
  /** Whether the column holds long text, which gets its own line on narrow screens. */
  readonly isText?: boolean;
  cell(row: ResultRow): unknown;
}

const text = (title: string, name: string): Column => ({ title, cell: (row) => row[name] ?? '' });
const number = (title: string, name: string, shown: (value: number) => string = grouped): Column => ({
  title,
  isNumber: true,
  cell: (row) => shown(Number(row[name] ?? 0)),
});
const code = (title: string, name: string): Column => ({
  title,
  isText: true,
  cell: (row) => html`<code>${row[name] ?? ''}</code>`,
});

function grouped(value: number): string {
  return Math.round(value).toLocaleString('en-US');
}

function bytes(value: number): string {
  const unit = Math.min(4, Math.floor(Math.log2(Math.max(1, value)) / 10));
  return `${(value / 1024 ** unit).toFixed(unit === 0 ? 0 : 1)} ${['B', 'KB', 'MB', 'GB', 'TB'][unit]}`;
}

function milliseconds(value: number | undefined): string {
  if (value === undefined) return '–';
  if (value >= 10_000) return `${(value / 1000).toFixed(0)} s`;
  return `${value.toFixed(value < 10 ? 2 : 0)} ms`;
}

function table(columns: readonly Column[], rows: readonly ResultRow[]): Html {
  const kind = ({ isNumber, isText }: Column): string => (isNumber === true ? 'number' : isText === true ? 'text' : '');
  return html`<div class="scroll"><table>
<tr>${columns.map((column) => html`<th class="${kind(column)}">${column.title}</th>`)}</tr>
${rows.map((row) => html`<tr>${columns.map((column) => html`<td class="${kind(column)}" data-title="${column.title}">${column.cell(row)}</td>`)}</tr>`)}
</table></div>`;
}

/** `empty` is the text to show if there are no rows. */
function section(title: string, answer: Answer, columns: readonly Column[], empty: string): Html {
  if (typeof answer === 'string') return html`<section><h2>${title}</h2><p class="bad">${answer}</p></section>`;
  const body = answer.length === 0 ? html`<span class="quiet">${empty}</span>` : table(columns, answer);
  return html`<section><h2>${title}</h2>${body}</section>`;
}

function figure(name: string, value: string, more: Html | string = ''): Html {
  return html`<div class="figure"><span class="quiet">${name}</span><b>${value}</b>${more}</div>`;
}

function course(values: readonly number[]): Html | string {
  if (values.length < 2) return '';
  const highest = Math.max(1, ...values);
  const points = values.map((value, at) => `${at},${(23 - (22 * value) / highest).toFixed(1)}`).join(' ');
  return html`<svg viewBox="0 0 ${values.length - 1} 24" preserveAspectRatio="none" role="img"
    aria-label="recent queries per second, peak ${grouped(highest)}"><polyline points="${points}"/></svg>`;
}

function figures({ load, connections }: PageState): Html {
  return html`<div class="figures">
${figure('queries per second', grouped(load.queriesPerSecond), course(load.course))}
${figure('p50 latency', milliseconds(load.medianMs))}
${figure('p99 latency', milliseconds(load.slowestMs))}
${figure('errors per second', load.errorsPerSecond.toFixed(load.errorsPerSecond > 0 && load.errorsPerSecond < 10 ? 1 : 0))}
${figure('connections', grouped(connections))}
</div>`;
}

function waysIn({ host, port, view }: PageState): Html {
  const database = typeof view.tables === 'string' ? '' : String(view.tables[0]?.['TABLE_SCHEMA'] ?? '');
  const address = host.includes(':') ? `[${host}]` : host;
  const ways = [
    ['client', `mysql --host ${host} --port ${port} --user root`],
    ['DATABASE_URL', `mysql://root@${address}:${port}/${database}`],
    ['JDBC', `jdbc:mysql://${address}:${port}/${database}?user=root`],
  ] as const;
  return html`<section><h2>Connect</h2><dl>${ways.map(
    ([name, line]) =>
      html`<dt>${name}</dt><dd><code>${line}</code></dd><button type="button" data-copy="${line}">copy</button>`,
  )}</dl></section>`;
}

function endButton(token: string): Column {
  return {
    title: '',
    cell: ({ ID }) => html`<form method="post" action="/kill"><input type="hidden" name="token" value="${token}"/>
<input type="hidden" name="id" value="${String(ID)}"/><button>kill</button></form>`,
  };
}

function sections({ view, token }: PageState): readonly Html[] {
  const query = code('statement', 'QUERY');
  const database = text('database', 'SCHEMA_NAME');
  const account: Column = { title: 'account', cell: ({ USER, HOST }) => `${String(USER)}@${String(HOST)}` };
  return [
    section(
      'Running statements',
      view.running,
      [endButton(token), query, number('seconds', 'TIME'), text('state', 'STATE'), account, number('id', 'ID', String)],
      'No statement is running.',
    ),
    section(
      'Lock waits',
      view.waits,
      [query, number('seconds', 'SECONDS'), number('id', 'WAITING', String), number('blocked by', 'HOLDER', String)],
      'No statement on this server is waiting for a lock.',
    ),
    section(
      'Recent errors',
      view.failed,
      [
        query,
        {
          title: 'error',
          isText: true,
          cell: ({ LAST_ERRNO, LAST_MESSAGE }) => `${String(LAST_ERRNO)}: ${String(LAST_MESSAGE ?? '')}`,
        },
        number('count', 'TIMES'),
        database,
      ],
      'No statement has failed since this server started.',
    ),
    section(
      'Top statements by total time',
      view.slowest,
      [
        query,
        number('count', 'TIMES'),
        number('mean latency', 'MEAN_MS', milliseconds),
        number('p99 latency', 'SLOWEST_MS', milliseconds),
        number('total time', 'SECONDS', (seconds) => `${seconds.toFixed(1)} s`),
        database,
      ],
      'No statement has run yet.',
    ),
    section(
      'Largest tables',
      view.tables,
      [
        {
          title: 'table',
          isText: true,
          cell: ({ TABLE_SCHEMA, TABLE_NAME }) => `${String(TABLE_SCHEMA)}.${String(TABLE_NAME)}`,
        },
        number('estimated rows', 'TABLE_ROWS'),
        number('size', 'BYTES', bytes),
      ],
      'There are no tables yet.',
    ),
    section(
      'Binlog readers',
      view.readers,
      [
        account,
        text('file', 'FILE'),
        number('position', 'POSITION', String),
        number('lag (bytes)', 'BEHIND_BYTES', bytes),
        number('lag (seconds)', 'BEHIND_SECONDS'),
      ],
      'No client is reading the binlog. Replicas and CDC tools connect to the MySQL port above.',
    ),
    section(
      'Replication channels',
      view.channels,
      [
        text('channel', 'CHANNEL_NAME'),
        text('source', 'SOURCE'),
        text('receiver', 'RECEIVER'),
        text('applier', 'APPLIER'),
        { ...text('lag (seconds)', 'BEHIND_SECONDS'), isNumber: true },
        { ...text('error', 'ERROR'), isText: true },
      ],
      'This server does not replicate from another one.',
    ),
    section(
      'Stores',
      view.stores,
      [
        number('id', 'STORE_ID', String),
        text('address', 'ADDRESS'),
        text('state', 'STORE_STATE_NAME'),
        number('regions', 'REGIONS'),
        number('leaders', 'LEADERS'),
        text('available', 'AVAILABLE'),
        text('capacity', 'CAPACITY'),
      ],
      'No stores are registered.',
    ),
  ];
}

export function renderPage(state: PageState): Html {
  const { problem, version, nonce } = state;
  const health =
    problem === undefined
      ? html`<span id="health" class="good">healthy</span>`
      : html`<span id="health" class="bad">${problem}</span>`;
  return html`<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>Shoal</title>
<style nonce="${nonce}">${raw(PAGE_STYLE)}</style>
</head>
<body>
<header><h1>Shoal</h1>${health}<span class="quiet">${version}</span></header>
<main>${figures(state)}${waysIn(state)}${sections(state)}</main>
<script nonce="${nonce}">${raw(PAGE_SCRIPT)}</script>
</body>
</html>`;
}
