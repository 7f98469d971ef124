/** The reporting queries that Shoal is tuned on, in the styles of five kinds of tools. `dialects.ts` explains the braces. */

export const TUNING_QUERIES: readonly string[] = [
  // Metabase
  `SELECT {STR_TO_DATE(CONCAT(DATE_FORMAT(created_at, '%Y-%m'), '-01'), '%Y-%m-%d')
    ~ date_trunc('month', created_at)::DATE} AS bucket, COUNT(*), SUM(total) FROM orders GROUP BY bucket
    ORDER BY bucket`,
  `SELECT {STR_TO_DATE(CONCAT(YEARWEEK(created_at, 3), ' Monday'), '%x%v %W')
    ~ date_trunc('week', created_at)::DATE} AS bucket, channel, SUM(total) FROM orders GROUP BY bucket, channel
    ORDER BY bucket, channel`,
  `SELECT DATE(created_at), COUNT(*) FROM orders
    WHERE created_at >= DATE(NOW() - INTERVAL 30 DAY) AND created_at < DATE(NOW()) GROUP BY DATE(created_at)
    ORDER BY DATE(created_at)`,
  'SELECT FLOOR(total / 50.0) * 50.0 AS bin, COUNT(*) FROM orders GROUP BY bin ORDER BY bin',
  `SELECT p.category, SUM(i.quantity * i.price) AS revenue FROM order_items i
    LEFT JOIN products p ON i.product_id = p.id GROUP BY p.category ORDER BY revenue DESC`,
  `SELECT c.country, COUNT(DISTINCT o.customer_id) FROM orders o LEFT JOIN customers c ON o.customer_id = c.id
    WHERE o.status <> 'cancelled' OR o.status IS NULL GROUP BY c.country ORDER BY c.country`,
  `SELECT {DAYOFWEEK(created_at) ~ dayofweek(created_at) + 1} AS d, HOUR(created_at) AS h, COUNT(*) FROM page_views
    GROUP BY d, h ORDER BY d, h`,
  "SELECT COUNT(*) FROM customers WHERE LOWER(email) LIKE '%7@work%'",
  `SELECT channel, SUM(CASE WHEN coupon IS NOT NULL THEN 1 ELSE 0.0 END) / COUNT(*) FROM orders GROUP BY channel
    ORDER BY channel`,
  `SELECT s.device, COUNT(*) FROM (SELECT JSON_UNQUOTE(JSON_EXTRACT(props, '$.device')) AS device
    FROM page_views) AS s GROUP BY s.device ORDER BY s.device`,
  `SELECT s.d, SUM(SUM(s.total)) OVER (ORDER BY s.d ROWS UNBOUNDED PRECEDING)
    FROM (SELECT CAST(created_at AS DATE) AS d, total FROM orders) AS s GROUP BY s.d ORDER BY s.d`,
  `SELECT DATE_FORMAT(CONVERT_TZ(created_at, 'UTC', 'America/New_York'), '%Y-%m') AS m, SUM(total) FROM orders
    GROUP BY m ORDER BY m`,
  // Superset
  `SELECT {DATE(DATE_SUB(created_at, INTERVAL DAYOFMONTH(created_at) - 1 DAY))
    ~ date_trunc('month', created_at)::DATE} AS bucket, status, SUM(total) AS amount FROM orders
    GROUP BY bucket, status ORDER BY amount DESC LIMIT 10000`,
  `SELECT {DATE(DATE_SUB(created_at, INTERVAL DAYOFWEEK(DATE_SUB(created_at, INTERVAL 1 DAY)) - 1 DAY))
    ~ date_trunc('week', created_at)::DATE} AS bucket, COUNT(DISTINCT customer_id) FROM page_views GROUP BY bucket
    ORDER BY bucket`,
  `SELECT {DATE_ADD(DATE(created_at), INTERVAL HOUR(created_at) HOUR)
    ~ date_trunc('hour', created_at)} AS bucket, AVG(latency_ms) FROM page_views
    WHERE created_at >= {STR_TO_DATE('2024-12-18 00:00:00.000000', '%Y-%m-%d %H:%i:%s.%f') ~ '2024-12-18'}
    GROUP BY bucket ORDER BY bucket`,
  `SELECT {MAKEDATE(YEAR(created_at), 1) + INTERVAL QUARTER(created_at) QUARTER - INTERVAL 1 QUARTER
    ~ date_trunc('quarter', created_at)::DATE} AS bucket, AVG(total) FROM orders GROUP BY bucket ORDER BY bucket`,
  `SELECT DATE(created_at) AS d, path, COUNT(*) FROM page_views JOIN (SELECT path AS top_path, COUNT(*) AS n
    FROM page_views GROUP BY path ORDER BY n DESC, path LIMIT 5) AS series ON path = top_path
    WHERE created_at >= '2024-10-01' GROUP BY d, path ORDER BY d, path`,
  'SELECT DISTINCT coupon FROM orders ORDER BY coupon LIMIT 1000',
  `SELECT c.segment, o.channel, SUM(o.total) FROM orders o JOIN customers c ON c.id = o.customer_id
    GROUP BY c.segment, o.channel WITH ROLLUP`,
  `SELECT SUM(total), COUNT(*) FROM orders
    WHERE created_at BETWEEN '2024-07-01' AND '2024-09-30 23:59:59' AND status IN ('paid', 'shipped', 'delivered')`,
  `SELECT props->>'$.utm.source' AS source, AVG(CAST(props->>'$.seconds' AS SIGNED)) FROM page_views
    WHERE YEAR(created_at) = 2024 GROUP BY source ORDER BY source`,
  `SELECT {SUBSTRING_INDEX(email, '@', -1) ~ split_part(email, '@', 2)} AS domain, COUNT(*) AS n FROM customers
    GROUP BY domain ORDER BY n DESC`,
  `SELECT TIMESTAMPDIFF(YEAR, born, CURDATE()) DIV 10 AS decade, COUNT(*) FROM customers GROUP BY decade
    ORDER BY decade`,
  `SELECT p.brand, SUM(i.quantity * i.price * (1 - i.discount)) AS revenue FROM order_items i
    JOIN orders o ON o.id = i.order_id JOIN products p ON p.id = i.product_id
    WHERE o.created_at >= '2024-01-01' AND o.status = 'delivered' GROUP BY p.brand ORDER BY revenue DESC LIMIT 20`,
  // Grafana
  `SELECT UNIX_TIMESTAMP(created_at) DIV 300 * 300 AS t, COUNT(*) FROM page_views
    WHERE created_at BETWEEN FROM_UNIXTIME(1735603200) AND FROM_UNIXTIME(1735689600) GROUP BY 1 ORDER BY 1`,
  `SELECT UNIX_TIMESTAMP(created_at) DIV 86400 * 86400 AS t, event AS metric, MAX(latency_ms) FROM page_views
    WHERE created_at >= NOW() - INTERVAL 90 DAY GROUP BY 1, 2 ORDER BY 1, 2`,
  'SELECT FLOOR(UNIX_TIMESTAMP(created_at) / 604800) * 604800 AS t, SUM(total) FROM orders GROUP BY 1 ORDER BY 1',
  `SELECT FROM_UNIXTIME(FLOOR(UNIX_TIMESTAMP(created_at) / 21600) * 21600) AS t, STDDEV_POP(latency_ms)
    FROM page_views WHERE created_at > '2024-11-01' GROUP BY t ORDER BY t`,
  'SELECT COUNT(DISTINCT customer_id) FROM page_views WHERE created_at > NOW() - INTERVAL 7 DAY',
  'SELECT 100 * SUM(latency_ms > 1000) / COUNT(*) FROM page_views WHERE DATE(created_at) = CURDATE() - INTERVAL 1 DAY',
  'SELECT created_at, path, latency_ms FROM page_views WHERE latency_ms > 2500 ORDER BY created_at DESC LIMIT 100',
  `SELECT path, COUNT(*) AS n, AVG(latency_ms) FROM page_views WHERE created_at >= NOW() - INTERVAL 1 MONTH
    GROUP BY path ORDER BY n DESC, path LIMIT 10`,
  `SELECT DATE_FORMAT(created_at, '%Y-%m-%d %H:00') AS t, COUNT(*) FROM page_views
    WHERE created_at >= '2024-12-24' AND props->>'$.device' = 'phone' GROUP BY t ORDER BY t`,
  `SELECT event, MIN(latency_ms) FROM (SELECT event, latency_ms, PERCENT_RANK() OVER (PARTITION BY event
    ORDER BY latency_ms) AS r FROM page_views WHERE created_at >= NOW() - INTERVAL 60 DAY) AS ranked WHERE r >= 0.95
    GROUP BY event ORDER BY event`,
  `SELECT HOUR({CONVERT_TZ(created_at, '+00:00', '+05:30') ~ created_at + INTERVAL 330 MINUTE}) AS h, COUNT(*)
    FROM page_views GROUP BY h ORDER BY h`,
  `SELECT channel, AVG(TIMESTAMPDIFF(HOUR, created_at, shipped)), MAX(DATEDIFF(shipped, created_at)) FROM orders
    WHERE shipped IS NOT NULL GROUP BY channel ORDER BY channel`,
  // dbt
  `WITH firsts AS (SELECT customer_id, MIN(created_at) AS first_at FROM orders GROUP BY customer_id)
    SELECT DATE_FORMAT(first_at, '%Y-%m') AS cohort, DATEDIFF(o.created_at, first_at) DIV 30 AS age, COUNT(DISTINCT
    o.customer_id) FROM orders o JOIN firsts USING (customer_id) GROUP BY cohort, age ORDER BY cohort, age`,
  `WITH source AS (SELECT * FROM orders), ranked AS (SELECT *, ROW_NUMBER() OVER (PARTITION BY customer_id
    ORDER BY created_at DESC) AS n FROM source) SELECT status, COUNT(*) FROM ranked WHERE n = 1 GROUP BY status
    ORDER BY status`,
  `WITH totals AS (SELECT customer_id, MAX(created_at) AS last_at, COUNT(*) AS n, SUM(total) AS amount FROM orders
    GROUP BY 1) SELECT c.id, c.name, t.last_at, COALESCE(t.n, 0), COALESCE(t.amount, 0) AS amount FROM customers c
    LEFT JOIN totals t ON t.customer_id = c.id ORDER BY amount DESC, c.id LIMIT 100`,
  `WITH gaps AS (SELECT TIMESTAMPDIFF(MINUTE, LAG(created_at) OVER (PARTITION BY customer_id
    ORDER BY created_at), created_at) AS gap FROM page_views WHERE customer_id IS NOT NULL)
    SELECT SUM(CASE WHEN gap IS NULL OR gap > 30 THEN 1 ELSE 0 END) FROM gaps`,
  `SELECT MAX(recent), AVG(recent) FROM (SELECT SUM(total) OVER (PARTITION BY customer_id
    ORDER BY created_at RANGE BETWEEN INTERVAL 30 DAY PRECEDING AND CURRENT ROW) AS recent FROM orders) AS rolling`,
  `SELECT COUNT(*) FROM (SELECT email FROM customers WHERE email IS NOT NULL
    GROUP BY email HAVING COUNT(*) > 1) AS failures`,
  `SELECT COUNT(*) FROM (SELECT order_id FROM order_items WHERE order_id IS NOT NULL) AS child LEFT JOIN (SELECT id
    FROM orders) AS parent ON child.order_id = parent.id WHERE parent.id IS NULL`,
  `SELECT channels, COUNT(*) FROM (SELECT GROUP_CONCAT(DISTINCT channel ORDER BY channel) AS channels FROM orders
    GROUP BY customer_id) AS used GROUP BY channels ORDER BY channels`,
  `WITH scores AS (SELECT NTILE(5) OVER (ORDER BY MAX(created_at)) AS recency, NTILE(5) OVER (ORDER BY SUM(total),
    customer_id) AS spend FROM orders GROUP BY customer_id) SELECT recency, spend, COUNT(*) FROM scores
    GROUP BY 1, 2 ORDER BY 1, 2`,
  `SELECT COUNT(DISTINCT CASE WHEN event = 'view' THEN customer_id END), COUNT(DISTINCT CASE WHEN event = 'cart'
    THEN customer_id END), COUNT(DISTINCT CASE WHEN event = 'purchase' THEN customer_id END) FROM page_views`,
  `SELECT t.tag, SUM(i.quantity) FROM order_items i
    JOIN products p ON p.id = i.product_id, {JSON_TABLE(p.attributes, '$.tags[*]' COLUMNS (tag VARCHAR(20) PATH '$'))
    AS t ~ unnest(p.attributes->>'$.tags[*]') AS t(tag)} GROUP BY t.tag ORDER BY t.tag`,
  `WITH monthly AS (SELECT YEAR(created_at) AS y, MONTH(created_at) AS m, SUM(total) AS amount FROM orders
    GROUP BY 1, 2) SELECT a.m, ROUND(100 * (a.amount - b.amount) / NULLIF(b.amount, 0), 1) FROM monthly a
    JOIN monthly b ON b.y = a.y - 1 AND b.m = a.m ORDER BY a.m`,
  // ORMs
  `SELECT latest, COUNT(*) FROM (SELECT (SELECT o.status FROM orders o WHERE o.customer_id = c.id
    ORDER BY o.created_at DESC LIMIT 1) AS latest FROM customers c) AS s GROUP BY latest ORDER BY latest`,
  `SELECT c.id, (SELECT COALESCE(SUM(o.total), 0) FROM orders o WHERE o.customer_id = c.id) AS amount
    FROM customers c ORDER BY amount DESC, c.id LIMIT 25`,
  `SELECT c.country, SUM(best.total) FROM customers c, LATERAL (SELECT total FROM orders o
    WHERE o.customer_id = c.id ORDER BY total DESC LIMIT 2) AS best GROUP BY c.country ORDER BY c.country`,
  `SELECT CASE WHEN EXISTS (SELECT 1 FROM orders x
    WHERE x.customer_id = o.customer_id AND x.created_at < o.created_at) THEN 'returning' ELSE 'new' END AS kind,
    SUM(total) FROM orders o GROUP BY kind ORDER BY kind`,
  `SELECT COUNT(*) FROM customers c WHERE NOT EXISTS (SELECT 1 FROM orders o
    WHERE o.customer_id = c.id AND o.created_at >= NOW() - INTERVAL 180 DAY LIMIT 1)`,
  `SELECT c.id, c.name, (SELECT COUNT(*) FROM orders o WHERE o.customer_id = c.id), (SELECT MAX(v.created_at)
    FROM page_views v WHERE v.customer_id = c.id) FROM customers c WHERE c.country = 'SE'
    ORDER BY c.id DESC LIMIT 20`,
  `SELECT COUNT(*) FROM orders o WHERE o.total > (SELECT 2 * AVG(x.total) FROM orders x
    WHERE x.customer_id = o.customer_id)`,
  `SELECT p.id, p.title, COUNT(i.id) AS n FROM products p LEFT OUTER JOIN order_items i ON p.id = i.product_id
    GROUP BY p.id, p.title ORDER BY n DESC, p.id LIMIT 20`,
  `SELECT COUNT(DISTINCT o.id) FROM orders o INNER JOIN order_items i ON i.order_id = o.id
    INNER JOIN products p ON p.id = i.product_id WHERE p.attributes->>'$.color' = 'red' AND p.category = 'Toys'`,
  `SELECT c.profile->>'$.plan' AS tier, AVG(o.total) FROM orders o JOIN customers c ON c.id = o.customer_id
    WHERE {JSON_EXTRACT(c.profile, '$.score') ~ (c.profile->'$.score')::INT} > 500 GROUP BY tier ORDER BY tier`,
  `SELECT p.category, SUM(i.quantity) FROM orders o JOIN order_items i ON i.order_id = o.id
    JOIN products p ON p.id = i.product_id WHERE o.customer_id = 777 GROUP BY p.category ORDER BY p.category`,
  `SELECT c.segment, COUNT(*) FROM customers c WHERE c.id IN (SELECT customer_id FROM orders
    WHERE status = 'refunded') OR c.id IN (SELECT customer_id FROM page_views WHERE path LIKE '/help/%')
    GROUP BY c.segment ORDER BY c.segment`,
];
