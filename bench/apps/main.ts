/**
 * `npm run bench -- apps [--json] [--rounds 5] [--only WORD] [--peer mysql://root@127.0.0.1:port]`
 *
 * Measures the database server's CPU time per page of WordPress and of Gitea, on Shoal and on MySQL. Each application is
 * installed once on each server. After a warm-up, the servers take turns with the same pages, requested one at a time.
 */

import { mkdirSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { type Application, Site } from '../../test/ecosystem/apps/application.ts';
import type { Website } from '../../test/ecosystem/apps/browser.ts';
import { gitea, installGitea } from '../../test/ecosystem/apps/gitea.ts';
import { installWordPress, wordpress } from '../../test/ecosystem/apps/wordpress.ts';
import { folders } from '../../test/ecosystem/clients/folders.ts';
import { prepareAll } from '../../test/ecosystem/tools.ts';
import { costOf, median, withServers } from '../oltp/side-by-side.ts';
import type { Target } from '../oltp/sysbench.ts';

/** A visit requests each kind of page once. */
const WARM_UP_VISITS = 40;
const VISITS_PER_ROUND = 6;

interface Workload {
  readonly application: Application;
  install(site: Site): Promise<Website>;
}

const WORKLOADS: readonly Workload[] = [
  { application: wordpress, install: (site) => installWordPress(site, 3400) },
  { application: gitea, install: (site) => installGitea(site, 30) },
];

interface Result {
  readonly name: string;
  /** The server's CPU milliseconds per page, including background work. */
  readonly rounds: readonly { readonly shoal: number; readonly peer: number }[];
}

/** Returns the server's CPU milliseconds per page. */
async function measure(target: Target, website: Website, firstVisit: number, visits: number): Promise<number> {
  const pages = Array.from({ length: visits }, (_, i) => website.pages(firstVisit + i)).flat();
  const { cpuMicros } = await costOf(target, () => website.browser.expect(pages));
  return cpuMicros / 1000 / pages.length;
}

async function compare(
  shoal: Target,
  peer: Target,
  { application, install }: Workload,
  count: number,
): Promise<Result> {
  const sites: Site[] = [];
  const warmUp = async (target: Target): Promise<Website> => {
    const site = await Site.create(target.port, application.name);
    sites.push(site);
    const website = await install(site);
    await measure(target, website, 0, WARM_UP_VISITS);
    return website;
  };
  try {
    const [onShoal, onPeer] = await Promise.all([warmUp(shoal), warmUp(peer)]);
    const rounds: Result['rounds'][number][] = [];
    for (let round = 0; round < count; round++) {
      const visit = WARM_UP_VISITS + round * VISITS_PER_ROUND;
      rounds.push({
        shoal: await measure(shoal, onShoal, visit, VISITS_PER_ROUND),
        peer: await measure(peer, onPeer, visit, VISITS_PER_ROUND),
      });
    }
    return { name: application.name, rounds };
  } finally {
    for (const site of sites) await site.close();
  }
}

function print({ name, rounds }: Result): void {
  const ratios = rounds.map(({ shoal, peer }) => shoal / peer);
  const costs = (side: 'shoal' | 'peer'): string => rounds.map((round) => round[side].toFixed(1)).join(' ');
  const ratio = `CPU per page ${median(ratios).toFixed(2)}×`;
  console.log(`${name.padEnd(10)} ${ratio}; ms by round: Shoal ${costs('shoal')}, MySQL ${costs('peer')}`);
}

export async function runApps(argv: readonly string[]): Promise<number> {
  const { values: flags } = parseArgs({
    args: [...argv],
    options: {
      json: { type: 'boolean', default: false },
      rounds: { type: 'string', default: '5' },
      only: { type: 'string', default: '' },
      peer: { type: 'string' },
    },
  });
  if (flags.peer !== undefined && new URL(flags.peer).hostname !== '127.0.0.1')
    throw new Error('the peer must listen on 127.0.0.1, because its CPU time is read from /proc');
  const workloads = WORKLOADS.filter(({ application }) => application.name.includes(flags.only));
  mkdirSync(folders.cache, { recursive: true });
  const applications = workloads.map(({ application }) => application);
  for (const missing of await Promise.all(prepareAll(applications, folders.cache)))
    if (missing !== undefined) throw new Error(missing);
  const results: Result[] = [];
  await withServers(flags.peer, async (shoal, peer) => {
    for (const workload of workloads) {
      const result = await compare(shoal, peer, workload, Number(flags.rounds));
      results.push(result);
      if (!flags.json) print(result);
    }
  });
  if (flags.json) console.log(JSON.stringify(results));
  return 0;
}
