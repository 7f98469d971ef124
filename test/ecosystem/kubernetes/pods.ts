/**
 * Runs the containers of StatefulSets as local processes, with the same arguments and settings but different addresses
 * and directories.
 */

import { type ChildProcess, spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { freePorts } from '../../support/free-ports.ts';

export const SECRET_MOUNT = '/etc/shoal-join';

const mainScript = join(import.meta.dirname, '..', '..', '..', 'cli', 'shoal.cjs');

export type ProbeKind = 'startupProbe' | 'livenessProbe' | 'readinessProbe';

interface Probe {
  readonly httpGet: { readonly path: string; readonly port: string };
  readonly timeoutSeconds: number;
}

interface Container extends Readonly<Record<ProbeKind, Probe>> {
  readonly args: readonly string[];
  readonly resources: { readonly limits?: { readonly memory?: string } };
  readonly volumeMounts: readonly { readonly name: string; readonly mountPath: string }[];
  readonly ports: readonly { readonly name: string; readonly containerPort: number }[];
}

export interface StatefulSet {
  readonly metadata: { readonly name: string };
  readonly spec: {
    readonly serviceName: string;
    readonly replicas: number;
    readonly template: {
      readonly spec: {
        readonly containers: readonly [Container];
        readonly terminationGracePeriodSeconds: number;
        readonly enableServiceLinks: boolean;
      };
    };
  };
}

export class Pod {
  readonly name: string;
  readonly graceSeconds: number;
  readonly #container: Container;
  /** The ports, keyed by their names in the container. */
  readonly ports: ReadonlyMap<string, number>;
  #args: readonly string[] = [];
  #child: ChildProcess | undefined;
  /** Whether one that ends by itself is started again, as Kubernetes does. */
  #isWanted = false;
  log = '';

  constructor(name: string, { spec }: StatefulSet, ports: readonly number[]) {
    this.name = name;
    const { containers, terminationGracePeriodSeconds } = spec.template.spec;
    this.#container = containers[0];
    this.graceSeconds = terminationGracePeriodSeconds;
    this.ports = new Map(this.#container.ports.map((port, at) => [port.name, ports[at] ?? 0]));
  }

  /** `translate` puts this machine's addresses into the place of the cluster's. */
  prepare(directory: string, settings: string, translate: (text: string) => string): void {
    const own = this.#container.args.map((arg) => {
      let text = arg.replaceAll('$(POD_NAME)', this.name).replaceAll('$(NODE_NAME)', `node-of-${this.name}`);
      // The first pod of each set stands for a node without a zone.
      text = text.replaceAll('$(ZONE)', this.name.endsWith('-0') ? '' : `zone-${this.name.at(-1)}`);
      for (const { name, containerPort } of this.#container.ports)
        text = text.replace(`0.0.0.0:${containerPort}`, `127.0.0.1:${this.ports.get(name)}`);
      return translate(text).replace('/etc/shoal/shoal.toml', settings).replace('=/data/', `=${directory}/`);
    });
    const mysql = this.ports.get('mysql');
    this.#args = [
      ...own,
      `--status-port=${this.ports.get('status')}`,
      ...(mysql === undefined ? [] : [`--sql-port=${mysql}`]),
    ];
  }

  start(): void {
    const child = spawn(process.execPath, [mainScript, ...this.#args], { stdio: ['ignore', 'ignore', 'pipe'] });
    child.stderr.on('data', (chunk: Buffer) => {
      this.log = (this.log + chunk.toString()).slice(-4000);
    });
    this.#child = child;
    this.#isWanted = true;
    child.once('exit', () => {
      if (this.#isWanted) this.start();
    });
  }

  /** Runs a probe as the kubelet does. */
  async passes(kind: ProbeKind): Promise<boolean> {
    const { httpGet, timeoutSeconds } = this.#container[kind];
    const url = `http://127.0.0.1:${this.ports.get(httpGet.port)}${httpGet.path}`;
    const signal = AbortSignal.timeout(timeoutSeconds * 1000);
    return fetch(url, { signal }).then(
      ({ ok }) => ok,
      () => false,
    );
  }

  get isRunning(): boolean {
    return this.#child !== undefined && this.#child.exitCode === null && this.#child.signalCode === null;
  }

  async end(signal: NodeJS.Signals): Promise<void> {
    this.#isWanted = false;
    if (!this.isRunning || this.#child === undefined) return;
    const exit = once(this.#child, 'exit');
    this.#child.kill(signal);
    await exit;
  }
}

/** Returns the pods of all StatefulSets. Their shared files are in `directory`. */
export async function podsOf(
  sets: readonly StatefulSet[],
  settings: string,
  directory: string,
): Promise<readonly Pod[]> {
  const addresses = new Map<string, string>();
  const pods: Pod[] = [];
  const wanted = sets.map(({ spec }) => spec.replicas * spec.template.spec.containers[0].ports.length);
  // All ports are reserved in one call, because a later call could return the same ports again.
  const free = [...(await freePorts(wanted.reduce((sum, count) => sum + count, 0)))];
  for (const set of sets) {
    const { ports } = set.spec.template.spec.containers[0];
    for (let at = 0; at < set.spec.replicas; at++) {
      const pod = new Pod(`${set.metadata.name}-${at}`, set, free.splice(0, ports.length));
      for (const { name, containerPort } of ports)
        addresses.set(`${pod.name}.${set.spec.serviceName}:${containerPort}`, `127.0.0.1:${pod.ports.get(name)}`);
      pods.push(pod);
    }
  }
  const translate = (text: string): string =>
    [...addresses].reduce((translated, [from, to]) => translated.replaceAll(from, to), text);
  const file = join(directory, 'shoal.toml');
  await writeFile(join(directory, 'secret'), randomUUID());
  await writeFile(file, translate(settings).replace('"0.0.0.0"', '"127.0.0.1"').replaceAll(SECRET_MOUNT, directory));
  for (const pod of pods) {
    await mkdir(join(directory, pod.name));
    pod.prepare(join(directory, pod.name), file, translate);
  }
  return pods;
}
