/** The HTTP routes of the status port: `/metrics`, `/status`, `/live`, `/health`, `/preferred` and the page at `/`. */

import { getRequestListener } from '@hono/node-server';
import { type Context, Hono } from 'hono';
import { realEnv } from '../../base/index.ts';
import { healthFailure } from './health-check.ts';
import { processPage } from './process-page.ts';
import type { Routes, StatusSource } from './status-server.ts';

/**
 * The timeout of the health check: longer than any delay in a healthy process, and shorter than a load balancer's
 * timeout.
 */
const HEALTH_CHECK_TIMEOUT_MS = 2_000;

/** Stands in for the Host header, which the HTTP/1.0 health checks of HAProxy do not have. */
const FALLBACK_HOST_HEADER = 'unnamed.invalid';

function problemOf(source: StatusSource): Promise<string | undefined> {
  return healthFailure(source, HEALTH_CHECK_TIMEOUT_MS, () => {
    const cause = source.outageCause?.();
    return `the health check timed out after ${HEALTH_CHECK_TIMEOUT_MS} ms${cause === undefined ? '' : `: ${cause}`}`;
  });
}

export async function openRoutes(source: StatusSource): Promise<Routes> {
  const app = new Hono();
  app.get('/metrics', async (context) =>
    context.text(await source.metrics.render(), 200, { 'content-type': source.metrics.contentType }),
  );
  app.get('/status', (context) => context.json({ ...source.status(), timeZoneData: realEnv.host.timeZoneData }));
  // The liveness probe always succeeds, because a restart does not help a process that is waiting for other nodes.
  app.get('/live', (context) => context.json({ status: 'ok' }));
  const warnings = source.warnings?.length ? { warnings: source.warnings } : {};
  const health = async (context: Context): Promise<Response> => {
    const problem = await problemOf(source);
    return problem === undefined
      ? context.json({ status: 'ok', ...warnings })
      : context.json({ status: 'failing', problem, ...warnings }, 503);
  };
  app.get('/health', health);
  const { isPreferred } = source;
  if (isPreferred !== undefined)
    app.get('/preferred', async (context) =>
      isPreferred() ? health(context) : context.json({ status: 'standby' }, 503),
    );
  const dashboard = await source.dashboard?.();
  if (dashboard !== undefined) dashboard.mount(app, () => problemOf(source));
  else app.get('/', async (context) => processPage(context, source, await problemOf(source)));
  // A dashboard that was open before a restart shows this text.
  if (source.isStarting === true)
    app.all('/api/*', async (context) => context.text((await problemOf(source)) ?? '', 503));
  return {
    handle: getRequestListener(app.fetch, { hostname: FALLBACK_HOST_HEADER }),
    close: async () => dashboard?.close(),
  };
}
