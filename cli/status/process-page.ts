/** The page at `/` of a process that has no dashboard. It gives the process's health and links to its other routes. */

import type { Context } from 'hono';
import { html } from 'hono/html';
import { version } from '../../base/index.ts';
import type { StatusSource } from './status-server.ts';

const REFRESH_SECONDS = 5;

export function processPage(
  context: Context,
  { role, isStarting = false }: StatusSource,
  problem: string | undefined,
): Response | Promise<Response> {
  context.header('Content-Security-Policy', "default-src 'none'; img-src data:; frame-ancestors 'none'");
  context.header('Cache-Control', 'no-store');
  if (isStarting) context.header('Refresh', String(REFRESH_SECONDS));
  const failure = isStarting ? `This process is starting. ${problem}` : `This process is failing: ${problem}.`;
  return context.html(html`<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<link rel="icon" href="data:,">
<title>${role} · Shoal</title>
<h1>${role}</h1>
<p>Shoal ${version}. ${problem === undefined ? 'This process is healthy.' : failure}</p>
<ul>
<li><a href="status">/status</a>: its state as JSON
<li><a href="metrics">/metrics</a>: its Prometheus metrics
<li><a href="health">/health</a> and <a href="live">/live</a>: readiness and liveness probes
</ul>
<p>${isStarting ? 'The dashboard appears here once the cluster can check logins.' : "The cluster's dashboard is on the status port of each SQL gateway."}</p>
</html>`);
}
