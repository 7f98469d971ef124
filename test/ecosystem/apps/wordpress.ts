/** Debian's WordPress on PHP's built-in web server, used through its pages, its forms and its REST API. */

import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePorts } from '../../support/free-ports.ts';
import { type Application, PASSWORD, PHP, type Site, unpackCommand, unpacked } from './application.ts';
import { Browser, type Page, type Website } from './browser.ts';
import { TOPIC_COUNT, topic } from './prose.ts';
import { CATEGORIES, categoryId, isDraft, loadPosts, postDate, postId, postTitle, TAGS } from './wordpress-content.ts';

const CHECKED_POSTS = 300;
const POSTS_PER_PAGE = 10;

/** Replaces Debian's configuration file, which reads /etc/wordpress. */
function configuration({ port, database }: Site, origin: string): string {
  const constants = {
    DB_HOST: `127.0.0.1:${port}`,
    DB_NAME: database,
    DB_USER: 'root',
    DB_PASSWORD: '',
    DB_CHARSET: 'utf8mb4',
    DB_COLLATE: '',
    WP_HOME: origin,
    WP_SITEURL: origin,
    WP_DEFAULT_THEME: 'twentytwentyone',
    WP_HTTP_BLOCK_EXTERNAL: true,
    DISABLE_WP_CRON: true,
    AUTOMATIC_UPDATER_DISABLED: true,
    WP_ALLOW_REPAIR: true,
  };
  const lines = Object.entries(constants).map(([name, value]) => `define('${name}', ${JSON.stringify(value)});`);
  return `<?php\n${lines.join('\n')}\n$table_prefix = 'wp_';\nrequire_once ABSPATH . 'wp-settings.php';\n`;
}

/** A must-use plugin that turns off update checks, mail and all HTTP requests, including those to the site itself. */
const OFFLINE_PLUGIN = `<?php
add_filter('pre_http_request', fn() => new WP_Error('offline', 'HTTP requests are turned off.'));
add_filter('pre_wp_mail', '__return_true');
add_filter('notify_post_author', '__return_false');
add_filter('notify_moderator', '__return_false');
foreach (['core', 'plugins', 'themes'] as $part) remove_action('admin_init', "_maybe_update_$part");
`;

function pagesOf(posts: number, visit: number): readonly Page[] {
  const newestFirst = Array.from({ length: posts }, (_, i) => posts - 1 - i).filter((post) => !isDraft(post));
  const newest = (matches: (post: number) => boolean): string => postTitle(newestFirst.find(matches) ?? -1);
  const chosen = (salt: number): number => newestFirst[((visit * 3 + salt) * 137) % newestFirst.length] ?? -1;
  const single = (post: number): Page => [`/?p=${postId(post)}`, postTitle(post)];
  const month = postDate(chosen(0)).slice(0, 7);
  const page = 2 + (visit % 5);
  return [
    ['/', newest(() => true)],
    single(chosen(0)),
    [`/?paged=${page}`, postTitle(newestFirst[(page - 1) * POSTS_PER_PAGE] ?? -1)],
    [`/?m=${month.replace('-', '')}`, newest((post) => postDate(post).startsWith(month))],
    single(chosen(1)),
    [`/?cat=${categoryId(visit)}`, newest((post) => post % CATEGORIES === visit % CATEGORIES)],
    [`/?tag=tag-${visit % TAGS}`, `Tag: <span>Tag ${visit % TAGS}</span>`],
    [
      `/?s=${topic(visit)}`,
      `We found ${newestFirst.filter((post) => (post - visit) % TOPIC_COUNT === 0).length} results`,
    ],
  ];
}

/** Installs WordPress with its web installer and adds `posts` posts. */
export async function installWordPress(site: Site, posts: number): Promise<Website> {
  const [port = 0] = await freePorts(1);
  const browser = new Browser(port);
  const root = join(site.folder, 'wordpress');
  await site.run(['cp', '-a', join(unpacked('wordpress'), 'usr/share/wordpress'), root]);
  writeFileSync(join(root, 'wp-config.php'), configuration(site, browser.origin));
  mkdirSync(join(root, 'wp-content/mu-plugins'));
  writeFileSync(join(root, 'wp-content/mu-plugins/offline.php'), OFFLINE_PLUGIN);
  await site.serve([...PHP, '-S', `127.0.0.1:${port}`, '-t', root], port);
  const result = await browser.submit('/wp-admin/install.php?step=2', {
    weblog_title: 'Coastal news',
    user_name: 'admin',
    admin_password: PASSWORD,
    admin_password2: PASSWORD,
    admin_email: 'admin@example.com',
    blog_public: '0',
  });
  assert.match(result, /WordPress has been installed/);
  // The installer's sample post would be newer than all generated ones.
  await site.sql.query("UPDATE wp_posts SET post_date = '2017-01-01', post_date_gmt = '2017-01-01' WHERE ID = 1");
  await loadPosts(site.sql, posts);
  return { browser, pages: (visit) => pagesOf(posts, visit) };
}

interface Entity {
  readonly id: number;
}

function rest<Result = Entity>(browser: Browser, method: string, route: string, body?: object): Promise<Result> {
  return browser.api(method, `/?rest_route=/wp/v2/${route}`, body);
}

async function logIn(browser: Browser): Promise<void> {
  await browser.get('/wp-login.php');
  await browser.submit('/wp-login.php', { log: 'admin', pwd: PASSWORD });
  browser.apiHeaders['x-wp-nonce'] = await browser.get('/wp-admin/admin-ajax.php?action=rest-nonce');
}

/** Takes a post from publication through an edit and a comment to its deletion. */
async function editPost(browser: Browser): Promise<void> {
  const category = await rest(browser, 'POST', 'categories', { name: 'Überfahrten' });
  const tag = await rest(browser, 'POST', 'tags', { name: 'Ferries' });
  const title = 'Night ferry to Åland 🐟';
  const terms = { categories: [category.id], tags: [tag.id] };
  const { id } = await rest(browser, 'POST', 'posts', { title, content: 'Calm sea.', status: 'publish', ...terms });
  await rest(browser, 'POST', `posts/${id}`, { content: 'Шторм at midnight.' });
  await browser.submit('/wp-comments-post.php', { comment_post_ID: String(id), comment: 'Was the café open?' });
  await browser.expect([
    ['/', title],
    [`/?p=${id}`, 'Was the café open?'],
    [`/?cat=${category.id}`, 'Шторм at midnight.'],
    ['/?tag=ferries', title],
    // The collation ignores case and accents.
    [`/?s=${encodeURIComponent('шторм aland')}`, 'We found 1 result '],
    ['/?feed=comments-rss2', 'Was the café open?'],
  ]);
  assert.equal((await rest<Entity[]>(browser, 'GET', `posts/${id}/revisions`)).length, 1);
  assert.equal((await rest<{ count: number }>(browser, 'GET', `categories/${category.id}`)).count, 1);
  await rest(browser, 'DELETE', `posts/${id}`);
  await browser.expect([['/wp-admin/edit.php?post_status=trash', title]]);
  await rest(browser, 'DELETE', `posts/${id}&force=true`);
  assert.equal((await rest<{ count: number }>(browser, 'GET', `categories/${category.id}`)).count, 0);
  await browser.expect([['/?s=midnight', 'nothing matched your search']]);
}

async function administer(browser: Browser): Promise<void> {
  const last = CHECKED_POSTS - 1;
  await rest(browser, 'POST', 'users', { username: 'marina', email: 'marina@example.com', password: PASSWORD });
  const excluded = `${categoryId(last)},${categoryId(last - 1)}`;
  const others = await rest<Entity[]>(browser, 'GET', `posts&categories_exclude=${excluded}&per_page=2`);
  assert.deepEqual(
    others.map(({ id }) => id),
    [postId(last - 2), postId(last - 3)],
  );
  const exported = `cat=${categoryId(last)}&post_author=0&post_start_date=0&post_end_date=0&post_status=0`;
  await browser.expect([
    ['/wp-admin/', '286 Posts'],
    ['/wp-admin/edit.php', 'Drafts <span class="count">(15)</span>'],
    ['/wp-admin/edit.php?orderby=title&order=asc', postTitle(100)],
    [`/wp-admin/post.php?post=${postId(5)}&action=edit`, postTitle(5)],
    ['/wp-admin/edit-comments.php', '<span class="all-count">451</span>'],
    ['/wp-admin/edit-tags.php?taxonomy=category', 'Region 11'],
    ['/wp-admin/users.php', 'marina@example.com'],
    [`/wp-admin/export.php?download=true&content=posts&${exported}`, postTitle(last)],
    ['/wp-admin/maint/repair.php?repair=2', 'The <code>wp_posts</code> table is okay.'],
  ]);
}

export const wordpress: Application = {
  name: 'wordpress',
  tools: ['php'],
  debian: ['php-cli', 'php-mysql', 'php-mbstring', 'php-xml'],
  prepare: [unpackCommand('wordpress', ['wordpress', 'wordpress-theme-twentytwentyone'])],
  async check(site) {
    const { browser, pages } = await installWordPress(site, CHECKED_POSTS);
    for (const visit of [0, 1, 2]) await browser.expect(pages(visit));
    await logIn(browser);
    await editPost(browser);
    await administer(browser);
    assert.doesNotMatch(site.log, /WordPress database error/);
  },
};
