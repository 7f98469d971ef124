/**
 * The routes of the dashboard: the page at `/`, its files, the JSON under `/api/`, and `/kill`.
 *
 * Every route but those that log out needs a visitor (`visitors.ts`), and every POST must come from the page.
 * A local browser that is treated as
 * root can look and kill statements. Anything else that runs SQL needs a login.
 */

import { fileURLToPath } from 'node:url';
import type { Context, Hono } from 'hono';
import { bodyLimit } from 'hono/body-limit';
import { html } from 'hono/html';
import { HTTPException } from 'hono/http-exception';
import type { ContentfulStatusCode } from 'hono/utils/http-status';
import { z } from 'zod';
import { type Address, DiskError, LruCache, MINUTE_MS, memoized, messageOf, reportIfBug } from '../../base/index.ts';
import { SqlError } from '../../engine/index.ts';
import type { HttpProxies, SqlLayer } from '../../sql/index.ts';
import { type Actions, type ApiResponses, LOGIN_REQUIRED, SESSION_HEADER, TOKEN_HEADER } from '../reports/api.ts';
import { HISTORY_RETENTION_MS } from '../reports/samples.ts';
import { kill, planOf, schemaObjects } from './account-queries.ts';
import { type ActivityOfAll, loadActivityView } from './activity-view.ts';
import { ClusterMonitor } from './cluster-monitor.ts';
import { type ClientWithRoles, type ConsoleSession, errorText } from './console-session.ts';
import { type ConsoleOptions, ConsoleSessions } from './console-sessions.ts';
import { TtlCachedResult } from './shared-result.ts';
import { jobs, replication, tableSizes } from './sql-views.ts';
import { slowQueries, statements } from './statement-views.ts';
import { VisibleData } from './visible-data.ts';
import { addressOf, isEncrypted, processOf, type Visitor, VisitorAuthenticator } from './visitors.ts';

export interface DashboardOptions extends ConsoleOptions {
  /** The address of the MySQL port. */
  readonly address: Address;
  /** The proxies that may end TLS. */
  readonly proxies: HttpProxies;
}

/** The files that the build makes from `dashboard/browser/`, with their content types. */
const STATIC_FILES = {
  'app.js': 'text/javascript; charset=utf-8',
  'app.css': 'text/css; charset=utf-8',
  'icon.svg': 'image/svg+xml',
} as const;

const RESPONSE_HEADERS = {
  'Content-Security-Policy':
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; form-action 'self'; frame-ancestors 'none'; base-uri 'none'",
  'Cache-Control': 'no-store',
  'Cross-Origin-Resource-Policy': 'same-origin',
  'X-Content-Type-Options': 'nosniff',
} as const;

const VIEW_TTL_MS = 1000;
const MAX_CACHED_FILTERS = 8;
const MAX_FILTER_CHARACTERS = 1024;
const MAX_BODY_BYTES = 1 << 20;
const RUN_ID = z.string().max(64).optional();

type Handler<T> = (context: Context, visitor: Visitor) => Promise<T>;

function renderPage(token: string): ReturnType<typeof html> {
  return html`<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>Shoal</title>
<link rel="icon" href="assets/icon.svg">
<link rel="stylesheet" href="assets/app.css">
<script type="module" src="assets/app.js"></script>
</head>
<body>
<input type="hidden" name="token" value="${token}">
<div id="app"></div>
<noscript>The dashboard needs JavaScript. <a href="status">/status</a> and <a href="metrics">/metrics</a> do not.</noscript>
</body>
</html>`;
}

function errorResponse(context: Context, error: unknown): Response {
  if (error instanceof HTTPException) return error.getResponse();
  if (error instanceof SqlError) return context.text(errorText(error), 409);
  return context.text(messageOf(error), 503);
}

function loginRequired(): HTTPException {
  return new HTTPException(LOGIN_REQUIRED as ContentfulStatusCode, { message: 'Log in to do this.' });
}

/** Returns the time span that the `minutes` parameter asks for. */
function requestedTimeSpanMs({ req }: Context): number {
  const spanMs = Math.floor(Number(req.query('minutes'))) * MINUTE_MS;
  return spanMs > 0 && spanMs < HISTORY_RETENTION_MS ? spanMs : HISTORY_RETENTION_MS;
}

function requestedFilter({ req }: Context): string {
  return (req.query('filter') ?? '').trim().slice(0, MAX_FILTER_CHARACTERS);
}

export class Dashboard {
  readonly #options: DashboardOptions;
  readonly #staticFiles: ReadonlyMap<string, string>;
  readonly #authenticator: VisitorAuthenticator;
  readonly #consoles: ConsoleSessions;
  readonly #activity: TtlCachedResult<ActivityOfAll>;

  private constructor(options: DashboardOptions, files: ReadonlyMap<string, string>) {
    this.#options = options;
    this.#staticFiles = files;
    this.#authenticator = new VisitorAuthenticator(options.sql.sessions, options.proxies, options.env);
    this.#consoles = new ConsoleSessions(options);
    this.#activity = this.#cachedView(loadActivityView);
  }

  /** Reads the browser's files once, because an upgrade may replace them while the process runs. */
  static async open(options: DashboardOptions): Promise<Dashboard> {
    const files = new Map<string, string>();
    for (const name of Object.keys(STATIC_FILES)) {
      const path = fileURLToPath(new URL(`./dashboard/${name}`, import.meta.url));
      const bytes = await options.env.disk.readFile(path);
      if (bytes === undefined) throw new DiskError('ENOENT', `the dashboard's file ${path} is missing`);
      files.set(name, Buffer.from(bytes).toString());
    }
    return new Dashboard(options, files);
  }

  /** `problem` returns the reason why the health check fails, if it does. */
  mount(app: Hono, problem: () => Promise<string | undefined>): void {
    const openRoute = (method: 'GET' | 'POST', path: string, handle: (context: Context) => Promise<Response>): void => {
      app.on(method, path, bodyLimit({ maxSize: MAX_BODY_BYTES, onError: refuseLargeBody }), async (context) => {
        for (const [name, value] of Object.entries(RESPONSE_HEADERS)) context.header(name, value);
        try {
          return await handle(context);
        } catch (error) {
          return errorResponse(context, error);
        }
      });
    };
    const route = (method: 'GET' | 'POST', path: string, handle: Handler<Response>): void =>
      openRoute(method, path, async (context) => handle(context, await this.#authenticator.authenticate(context)));
    route('GET', '/', async (context) => context.html(renderPage(this.#authenticator.token)));
    for (const [name, type] of Object.entries(STATIC_FILES)) {
      route('GET', `/assets/${name}`, async (context) =>
        context.body(this.#staticFiles.get(name) ?? '', 200, { 'Content-Type': type }),
      );
    }
    for (const [name, view] of Object.entries(this.#viewHandlers(problem))) {
      route('GET', `/api/${name}`, async (context, visitor) => context.json<object>(await view(context, visitor)));
    }
    for (const [name, action] of Object.entries(this.#actionHandlers())) {
      route('POST', `/api/${name}`, async (context, visitor) => {
        this.#authenticator.checkOrigin(context, context.req.header(TOKEN_HEADER));
        return context.json<object>(await action(context, visitor));
      });
    }
    route('POST', '/kill', (context, visitor) => this.#kill(context, visitor));
    // Only its holder knows the id of a session, and must be able to end it after a change of password or in an outage.
    openRoute('POST', '/api/logout', async (context) => {
      this.#authenticator.checkOrigin(context, context.req.header(TOKEN_HEADER));
      await this.#consoles.logOut(context.req.header(SESSION_HEADER) ?? '');
      return context.json({});
    });
    openRoute('GET', '/forget-password', async (context) => this.#authenticator.forgetPassword(context));
  }

  close(): Promise<void> {
    return this.#consoles.close();
  }

  #cachedView<T>(load: (sql: SqlLayer) => Promise<T>): TtlCachedResult<T> {
    return new TtlCachedResult(this.#options.env, VIEW_TTL_MS, () => load(this.#options.sql));
  }

  /** Returns the view for the `filter` parameter of a request. */
  #searchedView<T>(load: (sql: SqlLayer, filter: string) => Promise<T>): (context: Context) => Promise<T> {
    const byFilter = new LruCache<string, TtlCachedResult<T>>(MAX_CACHED_FILTERS);
    return (context) =>
      memoized(byFilter, requestedFilter(context), (filter) => this.#cachedView((sql) => load(sql, filter))).get();
  }

  #viewHandlers(problem: () => Promise<string | undefined>): {
    readonly [Name in keyof ApiResponses]: Handler<ApiResponses[Name]>;
  } {
    const { env, sql, address } = this.#options;
    const monitor = new ClusterMonitor(env, sql);
    const filtered =
      <All, Shown>(
        result: TtlCachedResult<All>,
        show: (visible: VisibleData, all: All) => Shown | Promise<Shown>,
      ): Handler<Shown> =>
      async (_, visitor) => {
        const all = await result.get();
        return show(new VisibleData(sql, visitor), all);
      };
    const digests = this.#searchedView(statements);
    return {
      status: async (_, visitor) => ({
        ...(await monitor.status(problem(), {
          seesTable: (...name) => new VisibleData(sql, visitor).seesTable(...name),
        })),
        ...address,
        gateway: sql.context.address,
        user: visitor.isLoggedIn ? visitor.user : null,
        version: sql.context.version,
        nowMs: env.clock.nowMs(),
        token: this.#authenticator.token,
      }),
      history: (context) => monitor.history(requestedTimeSpanMs(context)),
      heat: (context, visitor) =>
        monitor.heat({
          spanMs: requestedTimeSpanMs(context),
          filter: requestedFilter(context),
          access: new VisibleData(sql, visitor),
        }),
      tables: filtered(this.#cachedView(tableSizes), (visible, all) => visible.tables(all)),
      statements: async (context, visitor) => new VisibleData(sql, visitor).statements(await digests(context)),
      // PROCESS shows the slow queries of all accounts in SQL too.
      slow: this.#searchedView(slowQueries),
      activity: filtered(this.#activity, (visible, all) => visible.activity(all)),
      jobs: filtered(this.#cachedView(jobs), (visible, all) => visible.jobs(all)),
      replication: filtered(this.#cachedView(replication), (visible, all) => visible.replication(all)),
    };
  }

  #actionHandlers(): { readonly [Name in Exclude<keyof Actions, 'logout'>]: Handler<Actions[Name][1]> } {
    const consoles = this.#consoles;
    const body = async <Shape extends z.ZodRawShape>({ req }: Context, shape: Shape) => {
      const { data } = z.object(shape).safeParse(await req.json().catch(reportIfBug));
      if (data === undefined) throw new HTTPException(400, { message: 'The body of the request is invalid.' });
      return data;
    };
    return {
      login: async (context) => {
        const credentials = await body(context, { user: z.string().max(256), password: z.string().max(1024) });
        const { id, session } = await consoles.logIn(await this.#authenticator.logIn(context, credentials));
        return { session: id, account: session.account };
      },
      session: async (context) => (await this.#consoleSessionOf(context)).state,
      query: async (context) => {
        const { sql, run } = await body(context, { sql: z.string(), run: RUN_ID });
        const session = await this.#consoleSessionOf(context);
        // The statement is cancelled if the browser stops waiting for it.
        const { signal } = context.req.raw;
        const cancel = (): void => session.cancel(run);
        signal.addEventListener('abort', cancel);
        return session.query(sql, run).finally(() => signal.removeEventListener('abort', cancel));
      },
      cancel: async (context) => {
        const { run } = await body(context, { run: RUN_ID });
        (await this.#consoleSessionOf(context)).cancel(run);
        return {};
      },
      schema: async (context) => {
        const { database, table } = await body(context, {
          database: z.string().optional(),
          table: z.string().optional(),
        });
        return consoles.withSession((await this.#consoleSessionOf(context)).use(), (session) =>
          schemaObjects(session, database, table),
        );
      },
      plan: async (context, visitor) => {
        const { database, sql, sqlMode } = await body(context, {
          database: z.string().nullable(),
          sql: z.string(),
          sqlMode: z.string().optional(),
        });
        return consoles.withSession(await this.#requireLogin(context, visitor), (session) =>
          planOf(session, database, sql, sqlMode),
        );
      },
    };
  }

  async #consoleSessionOf(context: Context): Promise<ConsoleSession> {
    const session = await this.#consoles.find(
      context.req.header(SESSION_HEADER) ?? '',
      addressOf(context),
      isEncrypted(context),
      processOf(context),
    );
    if (session === undefined) throw loginRequired();
    return session;
  }

  /** Returns the account of the console's login if the request names one, and otherwise the visitor's. */
  async #requireLogin(context: Context, visitor: Visitor): Promise<ClientWithRoles> {
    if (visitor.isLoggedIn && context.req.header(SESSION_HEADER) === undefined) return visitor;
    return (await this.#consoleSessionOf(context)).use();
  }

  async #kill(context: Context, visitor: Visitor): Promise<Response> {
    const { token, id, target, tag } = await context.req.parseBody();
    this.#authenticator.checkOrigin(context, token);
    if (typeof id !== 'string' || !/^\d{1,10}$/.test(id)) return context.text('The connection id is invalid.', 403);
    const isConnection = target === 'connection';
    const needsLogin = isConnection || context.req.header(SESSION_HEADER) !== undefined;
    const client = needsLogin ? await this.#requireLogin(context, visitor) : visitor;
    await this.#consoles
      .withSession(client, (session) =>
        kill(session, isConnection ? 'CONNECTION' : 'QUERY', Number(id), tag?.toString()),
      )
      .finally(() => this.#activity.expire());
    return context.redirect('/', 303);
  }
}

/**
 * The HTTP server drops a connection whose request was not read to its end, so the client must not reuse it. The body is
 * discarded first where possible, because a client that is still sending would see a reset instead of the response.
 */
async function refuseLargeBody(context: Context): Promise<Response> {
  const { body } = context.req.raw;
  if (body?.locked === false) await body.pipeTo(new WritableStream()).catch(reportIfBug);
  return context.text('Payload Too Large', 413, { Connection: 'close' });
}
