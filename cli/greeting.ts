/** The message with which a server that is ready tells the user how to connect. */

import type { Address } from '../base/index.ts';
import { BLOCKED_PORTS } from './blocked-ports.ts';
import { addressText } from './cluster-options.ts';

const DEFAULT: Address = { host: '127.0.0.1', port: 4000 };

/** A server that listens on all interfaces is reached from its own machine through the loopback address. */
function reachableHost(host: string): string {
  return host === '0.0.0.0' || host === '::' ? DEFAULT.host : host;
}

function urlAuthority({ host, port }: Address): string {
  return addressText({ host: reachableHost(host), port });
}

function httpUrl(address: Address): string {
  return `http://${urlAuthority(address)}${BLOCKED_PORTS.has(address.port) ? ' (browsers block this port)' : ''}`;
}

/** Returns indented lines that name the shell, other clients and the dashboard. */
export function connectionHints(sql: Address, status: Address): string {
  const host = reachableHost(sql.host);
  const flags = `${host === DEFAULT.host ? '' : ` --host ${host}`}${sql.port === DEFAULT.port ? '' : ` --port ${sql.port}`}`;
  return [
    `  Shell:        shoal shell${flags}`,
    `  Any client:   mysql --host ${host} --port ${sql.port} --user root`,
    `  Dashboard:    ${httpUrl(status)}`,
  ].join('\n');
}

export function serverGreeting(sql: Address, status: Address, http?: Address): string {
  const httpHint = http === undefined ? '' : `\n  HTTP clients: ${httpUrl(http)}`;
  return `Shoal is ready: mysql://root@${urlAuthority(sql)}\n${connectionHints(sql, status)}${httpHint}`;
}
