/**
 * Fills a new WordPress database with posts, categories, tags, custom fields and comments. It uses SQL, because
 * WordPress's own API would need minutes for thousands of posts.
 */

import type { Connection } from 'mysql2/promise';
import { paragraphs, topic } from './prose.ts';

const ROWS_PER_INSERT = 200;
/** Generated posts and terms have ids above those that the installer creates. */
const FIRST_ID = 100;
export const CATEGORIES = 12;
export const TAGS = 60;
const HOUR_MS = 3_600_000;

type Row = Readonly<Record<string, string | number>>;

export const postId = (post: number): number => FIRST_ID + post;
export const postTitle = (post: number): string => `Dispatch ${post} from the coast`;
export const categoryId = (post: number): number => FIRST_ID + (post % CATEGORIES);
const tagId = (tag: number): number => FIRST_ID + CATEGORIES + (tag % TAGS);
export const isDraft = (post: number): boolean => post % 20 === 7;
const price = (post: number): number => (post * 7919) % 10_007;

/** A post appears every 11 hours from 2018 on. Its comments follow `minutes` later. */
export function postDate(post: number, minutes = 0): string {
  const date = new Date(Date.UTC(2018, 0, 1) + post * 11 * HOUR_MS + minutes * 60_000);
  return date.toISOString().slice(0, 19).replace('T', ' ');
}

const range = (count: number): number[] => Array.from({ length: count }, (_, i) => i);

function postRow(post: number): Row {
  const texts = [...paragraphs(post, 4 + (post % 11)), `We also saw a ${topic(post)}.`];
  const date = postDate(post);
  return {
    ID: postId(post),
    post_author: 1,
    post_date: date,
    post_date_gmt: date,
    post_modified: date,
    post_modified_gmt: date,
    post_title: postTitle(post),
    post_name: `dispatch-${post}`,
    post_content: texts.map((text) => `<!-- wp:paragraph -->\n<p>${text}</p>\n<!-- /wp:paragraph -->`).join('\n\n'),
    post_status: isDraft(post) ? 'draft' : 'publish',
    comment_count: post % 4,
    post_excerpt: '',
    to_ping: '',
    pinged: '',
    post_content_filtered: '',
  };
}

function commentRows(post: number): readonly Row[] {
  return range(post % 4).map((i) => ({
    comment_post_ID: postId(post),
    comment_author: `Reader ${(post + i) % 50}`,
    comment_date: postDate(post, i + 1),
    comment_date_gmt: postDate(post, i + 1),
    comment_content: paragraphs(post * 4 + i, 1).join(),
  }));
}

function fieldRows(post: number): readonly Row[] {
  const fields = { _edit_last: 1, price: price(post), location: `Harbor ${post % 40}` };
  return Object.entries(fields).map(([key, value]) => ({
    post_id: postId(post),
    meta_key: key,
    meta_value: String(value),
  }));
}

function termRows(post: number): readonly Row[] {
  const terms = [categoryId(post), tagId(post), tagId(post + 1 + (post % 7))];
  return terms.map((term) => ({ object_id: postId(post), term_taxonomy_id: term }));
}

async function insert(sql: Connection, table: string, rows: readonly Row[]): Promise<void> {
  for (let at = 0; at < rows.length; at += ROWS_PER_INSERT) {
    const values = rows.slice(at, at + ROWS_PER_INSERT).map((row) => Object.values(row));
    await sql.query('INSERT INTO ?? (??) VALUES ?', [table, Object.keys(rows[0] ?? {}), values]);
  }
}

export async function loadPosts(sql: Connection, count: number): Promise<void> {
  const terms = [
    ...range(CATEGORIES).map((i) => ({ id: categoryId(i), taxonomy: 'category', name: `Region ${i}` })),
    ...range(TAGS).map((i) => ({ id: tagId(i), taxonomy: 'post_tag', name: `Tag ${i}` })),
  ];
  const posts = range(count);
  const tables: Readonly<Record<string, readonly Row[]>> = {
    wp_terms: terms.map(({ id, name }) => ({ term_id: id, name, slug: name.toLowerCase().replace(' ', '-') })),
    wp_term_taxonomy: terms.map(({ id, taxonomy }) => ({
      term_taxonomy_id: id,
      term_id: id,
      taxonomy,
      description: '',
    })),
    wp_posts: posts.map(postRow),
    wp_postmeta: posts.flatMap(fieldRows),
    wp_term_relationships: posts.flatMap(termRows),
    wp_comments: posts.flatMap(commentRows),
  };
  for (const [table, rows] of Object.entries(tables)) await insert(sql, table, rows);
  await sql.query(`UPDATE wp_term_taxonomy t SET count = (
    SELECT COUNT(*) FROM wp_term_relationships r JOIN wp_posts ON ID = object_id
    WHERE r.term_taxonomy_id = t.term_taxonomy_id AND post_status = 'publish')`);
  await sql.query('ANALYZE TABLE ??', [Object.keys(tables)]);
}
