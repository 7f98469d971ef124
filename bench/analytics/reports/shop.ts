/**
 * Two years of a web shop, with 3 million rows at scale 1. Its tables have TIMESTAMP and JSON columns, the default
 * collation, and the indexes that an application would have. Shoal chooses the engine for each query itself.
 */

import { RANDOM_MACROS } from '../random-macros.ts';
import type { Query, Workload } from '../workload.ts';
import { DIALECT_MACROS, inBothDialects, NOW } from './dialects.ts';
import { LATER_QUERIES } from './later-queries.ts';
import { TUNING_QUERIES } from './tuning-queries.ts';

const MACROS: readonly string[] = [
  ...RANDOM_MACROS,
  "pick(x, salt, words) AS string_split(words, ' ')[1 + skewed(x, salt, len(string_split(words, ' ')), 2)]",
  "moment(x, n) AS TIMESTAMP '2023-01-01' + to_seconds((x * 63158400 // n)::BIGINT)",
];

function generators(scale: number): readonly string[] {
  const [customers, products, orders, items, views] = [100_000, 10_000, 600_000, 1_100_000, 1_190_000].map((rows) =>
    Math.ceil(rows * scale),
  );
  return [
    `customers AS SELECT (i + 1)::INT AS id,
      pick(i, 'first', 'Anna Ben Carla David Emma Felix Greta Hugo Ines Jonas') || ' ' ||
        pick(i, 'last', 'Smith Müller García Rossi Novak Tanaka Dubois Jensen') AS name,
      'user' || i || '@' || pick(i, 'mail', 'mail post inbox letters work school') || '.example' AS email,
      pick(i, 'country', 'US DE GB FR JP BR CA IT ES NL SE PL') AS country,
      pick(i, 'segment', 'consumer business education government') AS segment,
      CASE WHEN i % 7 > 0 THEN DATE '1950-01-01' + (bits(i, 'born') % 20000)::INT END AS born,
      moment(i, ${customers}) AS created_at,
      json_object('plan', pick(i, 'plan', 'free plus pro'), 'score', bits(i, 'score') % 1000) AS profile
      FROM range(${customers}) AS numbers(i)`,
    `products AS SELECT (i + 1)::INT AS id,
      pick(i, 'kind', 'Lamp Chair Kettle Jacket Novel Drill Tent Puzzle') || ' ' || i AS title,
      pick(i, 'category', 'Home Garden Books Toys Sports Fashion Tools Kitchen Office Music') AS category,
      'Brand ' || skewed(i, 'brand', 200, 2) AS brand, (2 + skewed(i, 'price', 30000, 3) / 100)::DECIMAL(10, 2) AS price,
      json_object('color', pick(i, 'color', 'black white red blue green'), 'grams', bits(i, 'grams') % 5000,
        'tags', [pick(i, 'tag', 'sale new gift'), pick(i, 'label', 'eco local premium basic')]) AS attributes
      FROM range(${products}) AS numbers(i)`,
    `orders AS SELECT (i + 1)::INT AS id,
      (1 + skewed(i, 'buyer', 1 + i * ${customers} // ${orders}, 1.2))::INT AS customer_id,
      pick(i, 'status', 'delivered delivered shipped paid cancelled refunded') AS status,
      pick(i, 'channel', 'web app store phone') AS channel,
      CASE WHEN bits(i, 'coupon') % 5 = 0 THEN 'SAVE' || skewed(i, 'code', 40, 2) END AS coupon,
      (5 + skewed(i, 'total', 90000, 3) / 100)::DECIMAL(12, 2) AS total, moment(i, ${orders}) AS created_at,
      CASE WHEN i % 9 > 0 THEN moment(i, ${orders}) + to_seconds(skewed(i, 'delay', 900000, 2)) END AS shipped
      FROM range(${orders}) AS numbers(i)`,
    `order_items AS SELECT (i + 1)::INT AS id, (1 + i * ${orders} // ${items})::INT AS order_id,
      (1 + skewed(i, 'product', ${products}, 2))::INT AS product_id, (1 + skewed(i, 'count', 6, 3))::INT AS quantity,
      (2 + skewed(i, 'paid', 30000, 3) / 100)::DECIMAL(10, 2) AS price,
      (skewed(i, 'discount', 7, 4) / 20)::DECIMAL(4, 2) AS discount
      FROM range(${items}) AS numbers(i)`,
    `page_views AS SELECT i + 1 AS id,
      CASE WHEN i // 4 % 3 > 0 THEN (1 + skewed(i // 4, 'visitor', ${customers}, 2))::INT END AS customer_id,
      pick(i, 'event', 'view view search cart checkout purchase') AS event,
      '/' || pick(i, 'section', 'product category blog help') || '/' || skewed(i, 'page', ${products}, 3) AS path,
      (20 + skewed(i, 'latency', 3000, 5))::INT AS latency_ms, moment(i, ${views}) AS created_at,
      json_object('device', pick(i // 4, 'device', 'phone desktop tablet'), 'seconds', skewed(i, 'seconds', 600, 2),
        'visit', i // 4, 'utm', json_object('source', pick(i // 4, 'source', 'direct search mail social ads'))) AS props
      FROM range(${views}) AS numbers(i)`,
  ];
}

function shopWith(queries: readonly string[]): Workload {
  return {
    database: 'shop',
    sessionSettings: `time_zone = '+00:00', timestamp = ${Date.parse(`${NOW}Z`) / 1000}`,
    choosesEngine: true,
    indexes: {
      orders: ['customer_id', 'created_at'],
      order_items: ['order_id', 'product_id'],
      page_views: ['customer_id'],
    },

    async generate(duckDb, scale): Promise<void> {
      for (const macro of MACROS) await duckDb.query(`CREATE TEMPORARY MACRO ${macro}`);
      for (const table of generators(scale)) await duckDb.query(`CREATE TABLE ${table}`);
    },

    primaryKey: () => ['id'],

    columnType: (_type, column) => (column === 'shipped' ? 'DATETIME' : undefined),

    async queries(duckDb): Promise<readonly Query[]> {
      for (const macro of DIALECT_MACROS) await duckDb.query(`CREATE TEMPORARY MACRO ${macro}`);
      return queries.map((sql, at) => ({ name: String(at + 1), ...inBothDialects(sql) }));
    },
  };
}

export const reports: Workload = shopWith(TUNING_QUERIES);
export const laterReports: Workload = shopWith(LATER_QUERIES);
