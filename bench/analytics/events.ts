/**
 * A wide table of web events, with 5 million rows at scale 1. It has 64-bit ids, long URLs and Cyrillic text, and its
 * values are skewed: a few users, sites and pages account for much of the traffic. Every query's order is total, so
 * that LIMIT keeps the same rows in both systems.
 */

import { RANDOM_MACROS } from './random-macros.ts';
import type { Query, Workload } from './workload.ts';

const ROWS = 5_000_000;

const LATIN =
  'news shop video forum search catalog photo music travel auto sport games weather market blog map ' +
  'cinema books health finance realty jobs school recipes fashion garden tools mobile tickets hotels google maps';
const CYRILLIC =
  'погода новости купить цена отзывы скачать фильм смотреть карта работа квартира телефон билеты музыка игра ' +
  'рецепт школа город москва ремонт доставка магазин книга фото видео курс доллар поезд отель врач спорт дом';

const listOf = (words: string): string => `[${words.split(' ').map((word) => `'${word}'`)}]`;

const MACROS = [
  ...RANDOM_MACROS,
  `latin(x, salt) AS ${listOf(LATIN)}[1 + bits(x, salt) % 32]`,
  `cyrillic(x, salt) AS ${listOf(CYRILLIC)}[1 + bits(x, salt) % 32]`,
  `address(site, page) AS 'https://' || CASE WHEN site % 3 = 0 THEN 'www.' ELSE '' END || latin(site, 'a') || site
    || '.example/' || latin(page, 'b') || '/' || latin(page, 'c') || '/' || page
    || CASE WHEN page % 4 = 0 THEN '?session=' || lower(hex(bits(page, 'd'))) || '&from=' || latin(page, 'e') ELSE '' END`,
];

function generator(rows: number): string {
  return `CREATE TABLE events AS
    WITH drawn AS (
      SELECT i, skewed(i // 4, 'user', ${Math.ceil(rows / 4)}, 2) AS person, skewed(i, 'page', ${rows}, 6) AS page,
        skewed(i, 'from', ${rows}, 6) AS source, skewed(i, 'phrase', ${Math.ceil(rows / 8)}, 3) AS phrase,
        uniform(i, 'search') < 0.14 AS is_search,
        TIMESTAMP '2024-07-01' + to_seconds((i * 2678400 // ${rows})::BIGINT) AS seen
      FROM range(${rows}) AS numbers(i)),
    sited AS (SELECT *, skewed(page, 'site', 3000, 5) AS site FROM drawn)
    SELECT 1800000000000000000 + i * 4194304 + bits(i, 'id') % 4096 AS event_id,
      bits(i, 'watch') AS watch_id, bits(person, 'user') AS user_id, site::INT AS site_id,
      seen AS event_time, seen::DATE AS event_date, (bits(person, 'ip') % 4294967296 - 2147483648)::INT AS client_ip,
      skewed(person, 'region', 4000, 4)::INT AS region_id, address(site, page) AS url,
      hash(page) AS url_hash,
      CASE WHEN uniform(i, 'direct') < 0.2 THEN '' ELSE address(skewed(source, 'site', 3000, 5), source) END AS referer,
      cyrillic(page // 2, 'a') || ' ' || cyrillic(page // 2, 'b') || ' ' || latin(page // 2, 'c') || ' '
        || cyrillic(page // 2, 'd') || ' ' || cyrillic(site, 'e') AS title,
      CASE WHEN is_search THEN cyrillic(phrase, 'a') || ' ' || cyrillic(phrase, 'b') || ' ' || cyrillic(phrase, 'c')
        || ' ' || cyrillic(phrase, 'd') ELSE '' END AS search_phrase,
      (CASE WHEN is_search THEN 1 + skewed(i, 'engine', 40, 4) ELSE 0 END)::SMALLINT AS search_engine,
      (CASE WHEN uniform(i, 'ad') < 0.01 THEN 1 + skewed(i, 'campaign', 18, 3) ELSE 0 END)::SMALLINT AS campaign,
      CASE WHEN uniform(person, 'mobile') < 0.1 THEN 'phone ' || skewed(person, 'model', 150, 4) ELSE '' END AS device,
      ['Chrome', 'Safari', 'Firefox', 'Edge', 'Opera'][1 + skewed(person, 'browser', 5, 2)] AS browser,
      (1920 - 64 * skewed(person, 'width', 24, 2))::SMALLINT AS screen_width,
      (1080 - 36 * skewed(person, 'width', 24, 2))::SMALLINT AS screen_height,
      (uniform(i, 'refresh') < 0.08)::TINYINT AS is_refresh, (uniform(i, 'link') < 0.05)::TINYINT AS is_link,
      (skewed(i, 'source', 10, 2) - 1)::TINYINT AS traffic_source,
      CASE WHEN uniform(i, 'timed') < 0.9 THEN skewed(i, 'load', 30000, 4)::INT END AS load_ms,
      CASE WHEN uniform(person, 'known') < 0.4 THEN (16 + bits(person, 'age') % 60)::TINYINT END AS age,
      CASE WHEN uniform(i, 'paid') < 0.3
        THEN (bits(i, 'paid') % 90000000000 * 0.001::DECIMAL(20, 3))::DECIMAL(28, 10) END AS revenue
    FROM sited ORDER BY i`;
}

const IN_WEEK = "event_date BETWEEN '2024-07-08' AND '2024-07-14'";

const QUERIES: readonly string[] = [
  'SELECT COUNT(*), SUM(campaign), AVG(screen_width), MAX(event_date) FROM events WHERE campaign <> 0',
  'SELECT SUM(user_id), MIN(watch_id), MAX(url_hash) FROM events',
  'SELECT COUNT(DISTINCT user_id) FROM events',
  'SELECT COUNT(DISTINCT search_phrase), COUNT(DISTINCT title) FROM events',
  'SELECT region_id, COUNT(DISTINCT user_id) AS n, SUM(campaign), AVG(load_ms) FROM events GROUP BY 1 ORDER BY n DESC, 1 LIMIT 10',
  "SELECT device, browser, COUNT(DISTINCT user_id) AS n FROM events WHERE device <> '' GROUP BY 1, 2 ORDER BY n DESC, MIN(event_id) LIMIT 10",
  "SELECT search_engine, search_phrase, COUNT(*) AS n FROM events WHERE search_phrase <> '' GROUP BY 1, 2 ORDER BY n DESC, 1, 2 LIMIT 10",
  'SELECT user_id, COUNT(*) AS n FROM events GROUP BY 1 ORDER BY n DESC, 1 LIMIT 10',
  'SELECT user_id, EXTRACT(MINUTE FROM event_time), search_phrase, COUNT(*) AS n FROM events GROUP BY 1, 2, 3 ORDER BY n DESC, 1, 2, 3 LIMIT 10',
  'SELECT event_id FROM events WHERE user_id = (SELECT MAX(user_id) FROM events) ORDER BY 1',
  "SELECT COUNT(*) FROM events WHERE url LIKE '%google%'",
  "SELECT search_phrase, MIN(title), COUNT(*) AS n, COUNT(DISTINCT user_id) FROM events WHERE title LIKE '%москва%' AND url NOT LIKE '%/video/%' AND search_phrase <> '' GROUP BY 1 ORDER BY n DESC, 1 LIMIT 10",
  "SELECT * FROM events WHERE url LIKE '%tickets%' ORDER BY load_ms DESC, event_id LIMIT 10",
  "SELECT search_phrase FROM events WHERE search_phrase <> '' ORDER BY search_phrase LIMIT 10",
  "SELECT site_id, AVG(LENGTH(url)) AS l, COUNT(*) FROM events WHERE url <> '' GROUP BY 1 HAVING COUNT(*) > 500 ORDER BY SUM(LENGTH(url)) DESC, 1 LIMIT 25",
  "SELECT REGEXP_SUBSTR(referer, '[a-z0-9]+[.]example') AS host, COUNT(*) AS n FROM events WHERE referer <> '' GROUP BY 1 ORDER BY n DESC, MIN(event_id) LIMIT 25",
  'SELECT watch_id, client_ip, COUNT(*) AS n, SUM(is_refresh), AVG(screen_width) FROM events GROUP BY 1, 2 ORDER BY n DESC, 1 LIMIT 10',
  'SELECT url, COUNT(*) AS n FROM events GROUP BY 1 ORDER BY n DESC, MIN(event_id) LIMIT 10',
  `SELECT title, COUNT(*) AS n FROM events WHERE site_id = 0 AND ${IN_WEEK} AND is_refresh = 0 GROUP BY 1 ORDER BY n DESC, MIN(event_id) LIMIT 10 OFFSET 100`,
  `SELECT traffic_source, CASE WHEN search_engine = 0 AND campaign = 0 THEN referer ELSE '' END, url, COUNT(*) AS n FROM events WHERE site_id = 0 AND ${IN_WEEK} GROUP BY 1, 2, 3 ORDER BY n DESC, MIN(event_id) LIMIT 10`,
  'SELECT event_date, HOUR(event_time), COUNT(*), SUM(revenue), AVG(age) FROM events GROUP BY 1, 2 ORDER BY 1, 2',
  'SELECT browser, traffic_source, COUNT(*), SUM(revenue * 2) FROM events GROUP BY browser, traffic_source WITH ROLLUP ORDER BY 1, 2',
  'SELECT visits, COUNT(*) FROM (SELECT user_id, COUNT(DISTINCT event_date) AS visits FROM events GROUP BY 1) AS users GROUP BY 1 ORDER BY 1',
  `SELECT COUNT(*), SUM(is_link) FROM (SELECT is_link, ROW_NUMBER() OVER (PARTITION BY user_id ORDER BY event_id) AS place FROM events WHERE ${IN_WEEK}) AS ranked WHERE place = 1`,
  'SELECT browser, COUNT(*) FROM events WHERE user_id IN (SELECT user_id FROM events WHERE campaign = 1) GROUP BY 1 ORDER BY 1',
];

/** DuckDB's names for the same functions and clauses. Its LENGTH counts characters, and STRLEN bytes. */
function inDuckDbDialect(sql: string): string {
  return sql
    .replaceAll('LENGTH(', 'STRLEN(')
    .replaceAll('REGEXP_SUBSTR(', 'REGEXP_EXTRACT(')
    .replace(/GROUP BY (.*) WITH ROLLUP/, 'GROUP BY ROLLUP ($1)');
}

export const events: Workload = {
  database: 'events',

  async generate(duckDb, scale): Promise<void> {
    for (const macro of MACROS) await duckDb.query(`CREATE TEMPORARY MACRO ${macro}`);
    await duckDb.query(generator(Math.round(ROWS * scale)));
  },

  primaryKey: () => ['event_id'],

  columnType: (type) => ({ UBIGINT: 'BIGINT UNSIGNED', TIMESTAMP: 'DATETIME' })[type],

  queries: async (): Promise<readonly Query[]> =>
    QUERIES.map((sql, at) => ({ name: String(at + 1), forDuckDb: inDuckDbDialect(sql), forShoal: sql })),
};
