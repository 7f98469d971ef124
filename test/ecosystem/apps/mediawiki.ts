/** Debian's MediaWiki on PHP's built-in web server, used through its maintenance scripts, its API and its pages. */

import assert from 'node:assert/strict';
import { appendFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePorts } from '../../support/free-ports.ts';
import { type Application, PASSWORD, PHP, type Site, unpackCommand, unpacked } from './application.ts';
import { Browser } from './browser.ts';
import { paragraphs, topic } from './prose.ts';

const ARTICLES = 6;
const ROOT = join(unpacked('mediawiki'), 'usr/share/mediawiki');

/** Turns off what would contact another host, and replaces Debian's paths under /var. */
function localSettings({ folder }: Site): string {
  return `
$wgPingback = false;
$wgUseInstantCommons = false;
$wgEnableEmail = false;
$wgJobRunRate = 0;
$wgCacheDirectory = '${folder}/cache';
$wgUploadDirectory = '${folder}/images';
$wgDBerrorLog = 'php://stderr';
$wgDebugLogGroups = ['exception' => 'php://stderr'];
$wgShowExceptionDetails = true;
`;
}

const settingsPath = ({ folder }: Site): string => join(folder, 'LocalSettings.php');
const environment = (site: Site) => ({ env: { ...process.env, MW_CONFIG_FILE: settingsPath(site) } });

function maintain(site: Site, script: string, ...args: readonly string[]): Promise<string> {
  return site.run([...PHP, join(ROOT, 'maintenance', `${script}.php`), ...args], environment(site));
}

async function install(site: Site): Promise<Browser> {
  const [port = 0] = await freePorts(1);
  const browser = new Browser(port);
  const options = {
    dbserver: `127.0.0.1:${site.port}`,
    dbname: site.database,
    dbuser: 'root',
    confpath: site.folder,
    server: browser.origin,
    scriptpath: '',
    skins: 'MonoBook',
    pass: PASSWORD,
  };
  const flags = Object.entries(options).flatMap(([name, value]) => [`--${name}`, value]);
  await maintain(site, 'install', ...flags, 'Coastal wiki', 'Admin');
  appendFileSync(settingsPath(site), localSettings(site));
  assert.match(await maintain(site, 'update', '--quick', '--skip-external-dependencies'), /Done in/);
  await site.serve([...PHP, '-S', `127.0.0.1:${port}`, '-t', ROOT], port, environment(site));
  return browser;
}

async function importArticles(site: Site): Promise<void> {
  const files = Array.from({ length: ARTICLES }, (_, i) => {
    const path = join(site.folder, `Voyage ${i}.txt`);
    const links = `{{Stub}} We saw a ${topic(i)} before [[Voyage ${i + 1}]]. [[Category:Voyages]]`;
    writeFileSync(path, [links, ...paragraphs(i, 3)].join('\n\n'));
    return path;
  });
  assert.match(await maintain(site, 'importTextFiles', '--rc', ...files), new RegExp(`${ARTICLES} succeeded`));
}

type Action = (action: string, fields: Readonly<Record<string, string>>) => Promise<void>;

/** Logs in and returns a function that performs an action of the API. */
async function logIn(browser: Browser): Promise<Action> {
  const token = async (type: string): Promise<string> => {
    const path = `/api.php?format=json&action=query&meta=tokens&type=${type}`;
    const { query } = await browser.api<{ query: { tokens: Record<string, string> } }>('GET', path);
    return query.tokens[`${type}token`] ?? '';
  };
  const perform: Action = async (action, fields) => {
    const response = await browser.submit('/api.php', { format: 'json', action, ...fields });
    assert(action in JSON.parse(response), `${action} failed: ${response}`);
  };
  const account = { username: 'Admin', password: PASSWORD, loginreturnurl: browser.origin };
  await perform('clientlogin', { ...account, logintoken: await token('login') });
  const csrf = await token('csrf');
  return (action, fields) => perform(action, { ...fields, assert: 'user', token: csrf });
}

export const mediawiki: Application = {
  name: 'mediawiki',
  tools: ['php'],
  debian: ['php-cli', 'php-mysql', 'php-intl', 'php-mbstring', 'php-xml'],
  prepare: [unpackCommand('mediawiki', ['mediawiki', 'mediawiki-classes'])],
  async check(site) {
    const browser = await install(site);
    await importArticles(site);
    const perform = await logIn(browser);
    await perform('edit', { title: 'Template:Stub', text: 'This article is short.' });
    await perform('edit', { title: 'Voyage 0', appendtext: '\n\nШторм near Åland 🐟', summary: 'Add the storm' });
    await perform('move', { from: 'Voyage 1', to: 'Überfahrt', reason: 'Use the local name' });
    await perform('protect', { title: 'Voyage 2', protections: 'edit=sysop' });
    await perform('delete', { title: 'Voyage 3' });
    await perform('undelete', { title: 'Voyage 3' });
    await perform('delete', { title: 'Voyage 4', reason: 'Never happened' });
    await perform('edit', { title: 'Voyage 5', appendtext: '\n\nThe end.', watchlist: 'watch' });
    await maintain(site, 'runJobs');
    await maintain(site, 'updateSpecialPages');
    assert.match(await maintain(site, 'initSiteStats', '--update'), /Counting total pages\.\.\.8\b/);
    const page = (title: string): string => `/index.php?title=${title}`;
    await browser.expect([
      [page('Voyage_0'), 'Шторм near Åland 🐟'],
      [page('Voyage_0&action=history'), 'Add the storm'],
      [page('Voyage_1'), 'Redirected from'],
      [page('Voyage_3'), 'This article is short.'],
      [page('Category:Voyages'), 'The following 5 pages are in this category'],
      [page(`Special:Search&fulltext=1&search=${topic(2)}`), 'title="Voyage 2"'],
      [page('Special:WhatLinksHere/Template:Stub'), 'Überfahrt'],
      [page('Special:RecentChanges'), 'Use the local name'],
      [page('Special:Log/delete'), 'Never happened'],
      [page('Special:Contributions/Admin'), 'Add the storm'],
      [page('Special:EditWatchlist'), 'Voyage 5'],
      [page('Special:ProtectedPages'), 'Voyage 2'],
      [page('Special:WantedPages'), 'Voyage 6'],
      [page('Special:AllPages'), 'Überfahrt'],
    ]);
    assert.match(await maintain(site, 'dumpBackup', '--full', '--quiet'), /Шторм near Åland 🐟/);
  },
};
