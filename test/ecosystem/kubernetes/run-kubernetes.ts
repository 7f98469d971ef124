/**
 * `npm run test:ecosystem -- kubernetes`: applies the manifests in docs/deploy/kubernetes to a real API server, runs
 * their containers as processes, and checks that the probes report their true state. micromamba downloads Kubernetes on
 * the first run.
 */

import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { createConnection } from 'mysql2/promise';
import { type ApiServer, startApiServer } from './api-server.ts';
import { type Pod, type ProbeKind, podsOf, SECRET_MOUNT, type StatefulSet } from './pods.ts';

const MANIFESTS = join(import.meta.dirname, '..', '..', '..', '..', 'docs', 'deploy', 'kubernetes');
const TIMEOUT_MS = 240_000;
/** One binlog node and one gateway are enough for the test. The other roles need all of their pods. */
const NOT_STARTED = ['shoal-binlog-1', 'shoal-sql-1'];

async function until(pods: readonly Pod[], kind: ProbeKind, passes: boolean): Promise<void> {
  const endMs = Date.now() + TIMEOUT_MS;
  for (const pod of pods)
    while ((await pod.passes(kind)) !== passes) {
      assert.ok(Date.now() < endMs, `${kind} of ${pod.name} should ${passes ? 'pass' : 'fail'}: ${pod.log}`);
      await delay(100);
    }
}

async function areAlive(pods: readonly Pod[]): Promise<void> {
  for (const pod of pods) assert.ok(await pod.passes('livenessProbe'), `${pod.name} would be restarted for nothing`);
}

async function probesTellTheTruth(pods: readonly Pod[]): Promise<void> {
  const of = (role: string): readonly Pod[] => pods.filter(({ name }) => name.startsWith(`shoal-${role}-`));
  const [drivers, stores, gateways] = [of('pd'), of('store'), of('sql')];
  // Any order would work, but this one avoids restarts.
  for (const role of ['pd', 'store', 'binlog', 'sql']) {
    for (const pod of of(role)) pod.start();
    await until(of(role), 'startupProbe', true);
  }
  await until(pods, 'readinessProbe', true);
  for (const { name, ports } of pods) {
    const response = await fetch(`http://127.0.0.1:${ports.get('status')}/status`);
    assert.match(await response.text(), /"mutualTls":true/, name);
  }

  // Without a PD quorum nothing works, and restarts would not help.
  for (const pod of drivers.slice(1)) await pod.end('SIGKILL');
  const left = drivers.slice(0, 1);
  await until([...left, ...gateways], 'readinessProbe', false);
  await areAlive([...left, ...stores, ...gateways]);
  for (const pod of drivers.slice(1)) pod.start();
  await until(pods, 'readinessProbe', true);

  // A terminating gateway gets no new clients, and existing ones continue while it waits for the load balancer.
  const [gateway] = gateways;
  assert.ok(gateway !== undefined);
  const connection = await createConnection({ host: '127.0.0.1', port: gateway.ports.get('mysql') ?? 0, user: 'root' });
  const sinceMs = Date.now();
  const ended = gateway.end('SIGTERM');
  await until([gateway], 'readinessProbe', false);
  await areAlive([gateway]);
  await connection.query('SELECT 1');
  connection.on('error', () => undefined);
  await ended;
  connection.destroy();
  assert.ok(Date.now() - sinceMs < gateway.graceSeconds * 1000, 'Kubernetes would have killed it');
}

async function check({ kubectl }: ApiServer): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), 'shoal-pods-'));
  let pods: readonly Pod[] = [];
  try {
    // The API server warns about a pod template that violates the standard, and the warning fails the command.
    await kubectl('label', 'namespace', 'default', 'pod-security.kubernetes.io/warn=restricted');
    await kubectl('apply', '--validate=strict', '--warnings-as-errors', '--filename', MANIFESTS);
    await kubectl('get', 'networkpolicy', 'shoal');
    const sets = JSON.parse(await kubectl('get', 'statefulsets', '--output=json')) as { items: readonly StatefulSet[] };
    // Kubernetes' own variables of services would begin with SHOAL_, and be taken for settings.
    for (const { spec } of sets.items) assert.equal(spec.template.spec.enableServiceLinks, false);
    for (const { metadata, spec } of sets.items) {
      const [{ resources, volumeMounts }] = spec.template.spec.containers;
      assert.ok(resources.limits?.memory !== undefined, `${metadata.name} has no memory limit`);
      assert.ok(
        volumeMounts.some(({ mountPath }) => mountPath === SECRET_MOUNT),
        `${metadata.name} has no join secret`,
      );
    }
    const settings = await kubectl('get', 'configmap', 'shoal', '--output=jsonpath={.data.shoal\\.toml}');
    const all = await podsOf(sets.items, settings, directory);
    pods = all.filter(({ name }) => !NOT_STARTED.includes(name));
    await probesTellTheTruth(pods);
  } finally {
    await Promise.all(pods.map((pod) => pod.end('SIGKILL')));
    await rm(directory, { recursive: true, force: true });
  }
}

/** Prints `N passed, N failed` and returns the exit code. */
export async function runKubernetes(): Promise<number> {
  let server: ApiServer;
  try {
    server = await startApiServer();
  } catch (error) {
    console.error(error instanceof Error ? error.message : error);
    return 2;
  }
  try {
    await check(server);
    console.log('ok the manifests are taken, and their probes tell the truth\n1 passed, 0 failed');
    return 0;
  } catch (error) {
    console.log(`not ok\n${error instanceof Error ? error.stack : error}\n0 passed, 1 failed`);
    return 1;
  } finally {
    await server.stop();
  }
}
