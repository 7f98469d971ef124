/** conda-forge's Gitea, used through its command line, its API and its pages. */

import assert from 'node:assert/strict';
import { chownSync, copyFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { condaFolder } from '../../support/conda.ts';
import { freePorts } from '../../support/free-ports.ts';
import { type Application, PASSWORD, type ProcessOptions, type Site } from './application.ts';
import { Browser, type Page, type Website } from './browser.ts';
import { paragraphs, topic } from './prose.ts';

const PACKAGE = 'gitea=1.25.5';
const NOBODY = 65_534;
const CHECKED_ISSUES = 6;
const REPOSITORIES = ['charts', 'engine', 'logbook'] as const;
const LABELS = ['bug', 'feature', 'question'];

/** Everything that would contact another host is turned off. Issue searches use the database instead of a local index. */
function configuration({ folder, port, database }: Site, httpPort: number): string {
  const sections = {
    server: {
      HTTP_ADDR: '127.0.0.1',
      HTTP_PORT: httpPort,
      ROOT_URL: `http://127.0.0.1:${httpPort}/`,
      LOCAL_ROOT_URL: `http://127.0.0.1:${httpPort}/`,
      OFFLINE_MODE: true,
      DISABLE_SSH: true,
    },
    database: { DB_TYPE: 'mysql', HOST: `127.0.0.1:${port}`, NAME: database, USER: 'gitea' },
    security: { INSTALL_LOCK: true, DISABLE_WEBHOOKS: true },
    repository: { DISABLE_MIGRATIONS: true },
    indexer: { ISSUE_INDEXER_TYPE: 'db' },
    picture: { DISABLE_GRAVATAR: true, ENABLE_FEDERATED_AVATAR: false },
    openid: { ENABLE_OPENID_SIGNIN: false, ENABLE_OPENID_SIGNUP: false },
    log: { LEVEL: 'Warn' },
    ...Object.fromEntries(
      ['cron', 'cron.update_checker', 'actions', 'mailer', 'mirror', 'oauth2'].map((name) => [
        name,
        { ENABLED: false },
      ]),
    ),
  };
  const lines = Object.entries(sections).flatMap(([name, settings]) => [
    `[${name}]`,
    ...Object.entries(settings).map(([key, value]) => `${key} = ${value}`),
  ]);
  return [`WORK_PATH = ${folder}`, ...lines, ''].join('\n');
}

/** Gitea does not run as root, so root runs it as `nobody`. */
function processOptions({ folder }: Site): ProcessOptions {
  const env = { PATH: '/usr/local/bin:/usr/bin:/bin', HOME: folder, USER: 'gitea' };
  return process.getuid?.() === 0 ? { env, uid: NOBODY, gid: NOBODY } : { env };
}

function command(site: Site, ...args: readonly string[]): readonly [string, ...string[]] {
  return [join(site.folder, 'gitea'), '--config', join(site.folder, 'app.ini'), ...args];
}

interface Entity {
  readonly id: number;
  readonly number: number;
}

function api<Result = Entity>(browser: Browser, method: string, route: string, body?: object): Promise<Result> {
  return browser.api(method, `/api/v1/${route}`, body);
}

const repositoryOf = (issue: number): string => `fleet/${REPOSITORIES[issue % REPOSITORIES.length]}`;
const issueTitle = (issue: number): string => `Report ${issue} about the ${topic(issue)}`;
const issuePath = (issue: number): string =>
  `${repositoryOf(issue)}/issues/${1 + Math.floor(issue / REPOSITORIES.length)}`;

async function addContent(browser: Browser, issues: number): Promise<void> {
  await api(browser, 'POST', 'orgs', { username: 'fleet' });
  const labels: number[] = [];
  for (const name of LABELS)
    labels.push((await api(browser, 'POST', 'orgs/fleet/labels', { name, color: '#336699' })).id);
  const milestones: number[] = [];
  for (const name of REPOSITORIES) {
    await api(browser, 'POST', 'orgs/fleet/repos', { name, auto_init: true, readme: 'Default' });
    milestones.push((await api(browser, 'POST', `repos/fleet/${name}/milestones`, { title: 'Launch' })).id);
  }
  for (let issue = 0; issue < issues; issue++) {
    await api(browser, 'POST', `repos/${repositoryOf(issue)}/issues`, {
      title: issueTitle(issue),
      body: paragraphs(issue, 2).join('\n\n'),
      labels: [labels[(issue >> 1) % labels.length]],
      milestone: milestones[issue % milestones.length],
      assignees: issue % 2 === 0 ? ['skipper'] : [],
    });
    await api(browser, 'POST', `repos/${issuePath(issue)}/comments`, { body: `Confirmed report ${issue}.` });
  }
}

function pagesOf(issues: number, visit: number): readonly Page[] {
  const issue = (visit * 7) % issues;
  const repository = repositoryOf(issue);
  return [
    ['/', `Confirmed report ${issues - 1}.`],
    ['/explore/repos', repository],
    [`/${repository}`, 'Initial commit'],
    [`/${repository}/issues`, issueTitle(issues - REPOSITORIES.length + (issue % REPOSITORIES.length))],
    [`/${issuePath(issue)}`, `Confirmed report ${issue}.`],
    ['/issues?type=created_by', issueTitle(issues - 1)],
    [`/${repository}/issues?q=${topic(issue)}`, issueTitle(issue)],
  ];
}

/** Installs Gitea, logs in, and creates three repositories. `issues` is their total of issues, a multiple of three. */
export async function installGitea(site: Site, issues: number): Promise<Website> {
  const [port = 0] = await freePorts(1);
  const browser = new Browser(port);
  const options = processOptions(site);
  const settings = join(site.folder, 'app.ini');
  // The cache may be in a home folder that `nobody` cannot read.
  copyFileSync(join(condaFolder([PACKAGE]), 'bin', 'gitea'), join(site.folder, 'gitea'));
  writeFileSync(settings, configuration(site, port));
  if (options.uid !== undefined) for (const path of [site.folder, settings]) chownSync(path, NOBODY, NOBODY);
  // As another user of the machine, it cannot log in as root.
  await site.sql.query('CREATE USER IF NOT EXISTS gitea');
  await site.sql.query('GRANT ALL ON ??.* TO gitea', [site.database]);
  await site.run(command(site, 'migrate'), options);
  const account = ['--username', 'skipper', '--password', PASSWORD, '--email', 'skipper@example.com', '--admin'];
  const created = await site.run(command(site, 'admin', 'user', 'create', ...account, '--access-token'), options);
  browser.apiHeaders['authorization'] = `token ${/\b[0-9a-f]{40}\b/.exec(created)?.[0]}`;
  await site.serve(command(site, 'web'), port, options);
  await browser.submit('/user/login', { user_name: 'skipper', password: PASSWORD });
  await addContent(browser, issues);
  const [tables] = await site.sql.query('SHOW TABLES');
  await site.sql.query('ANALYZE TABLE ??', [(tables as object[]).flatMap((row) => Object.values(row))]);
  return { browser, pages: (visit) => pagesOf(issues, visit) };
}

async function trackIssues(browser: Browser): Promise<void> {
  const route = 'repos/fleet/logbook';
  const created = await Promise.all(
    [1, 2, 3, 4].map((i) => api(browser, 'POST', `${route}/issues`, { title: `Concurrent entry ${i} 🐟` })),
  );
  assert.deepEqual(created.map(({ number }) => number).sort(), [3, 4, 5, 6]);
  await api(browser, 'PATCH', `${route}/issues/1`, { state: 'closed' });
  await api(browser, 'POST', `${route}/issues/2/reactions`, { content: 'heart' });
  await api(browser, 'POST', `${route}/issues/2/times`, { time: 5400 });
  await api(browser, 'DELETE', `${route}/issues/3`);
  const [milestone] = await api<{ open_issues: number; closed_issues: number }[]>(
    browser,
    'GET',
    `${route}/milestones`,
  );
  assert.deepEqual([milestone?.open_issues, milestone?.closed_issues], [1, 1]);
  assert.equal((await api<Entity[]>(browser, 'GET', 'repos/issues/search?q=CONCURRENT')).length, 3);
  await browser.expect([
    ['/fleet/logbook/issues?state=closed', issueTitle(2)],
    ['/fleet/logbook/issues?sort=mostcomment', 'Concurrent entry'],
    ['/fleet/logbook/issues/2', '1 hour 30 minutes'],
    ['/fleet/logbook/milestones', 'Launch'],
    ['/fleet/logbook/labels', 'question'],
  ]);
}

async function proposeAndRelease(browser: Browser): Promise<void> {
  const route = 'repos/fleet/engine';
  const content = Buffer.from('Check the oil.\n').toString('base64');
  await api(browser, 'POST', `${route}/contents/manual.txt`, { content, new_branch: 'manual' });
  const pull = await api(browser, 'POST', `${route}/pulls`, { title: 'Add a manual', head: 'manual', base: 'main' });
  await api(browser, 'POST', `${route}/pulls/${pull.number}/reviews`, { event: 'COMMENT', body: 'Reads well.' });
  await api(browser, 'POST', `${route}/releases`, { tag_name: 'v1.0', name: 'Maiden voyage' });
  await api(browser, 'PUT', 'user/starred/fleet/engine');
  await browser.expect([
    ['/fleet/engine/pulls', 'Add a manual'],
    [`/fleet/engine/pulls/${pull.number}`, 'Reads well.'],
    ['/fleet/engine/branches', 'manual'],
    ['/fleet/engine/releases', 'Maiden voyage'],
    ['/fleet/engine/activity', 'Add a manual'],
    ['/skipper?tab=stars', 'fleet/engine'],
    ['/org/fleet/dashboard', 'Maiden voyage'],
    ['/-/admin/repos', 'logbook'],
  ]);
}

export const gitea: Application = {
  name: 'gitea',
  tools: ['git', 'micromamba'],
  prepare: [],
  async check(site) {
    const { browser, pages } = await installGitea(site, CHECKED_ISSUES);
    for (const visit of [0, 1]) await browser.expect(pages(visit));
    await trackIssues(browser);
    await proposeAndRelease(browser);
    await api(browser, 'DELETE', 'repos/fleet/charts');
    assert.equal((await api<Entity[]>(browser, 'GET', 'orgs/fleet/repos')).length, 2);
    const report = await site.run(
      command(site, 'doctor', 'check', '--run', 'check-db-consistency'),
      processOptions(site),
    );
    assert.doesNotMatch(report, /\[[WEC]\]/);
  },
};
