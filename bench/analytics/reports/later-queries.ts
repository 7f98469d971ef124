/** Reporting queries that were written after tuning, to show whether its gains carry over to other queries. */

export const LATER_QUERIES: readonly string[] = [
  // Metabase
  `SELECT CONCAT(YEAR(created_at), '-Q', QUARTER(created_at)) AS period, segment, COUNT(*) FROM customers
    GROUP BY period, segment ORDER BY period, segment`,
  `SELECT DAYNAME(o.created_at) AS d, p.category, SUM(i.quantity) FROM order_items i
    LEFT JOIN orders o ON i.order_id = o.id LEFT JOIN products p ON i.product_id = p.id GROUP BY d, p.category
    ORDER BY d, p.category`,
  `SELECT CASE WHEN total < 20 THEN 'small' WHEN total < 200 THEN 'medium' ELSE 'large' END AS size,
    COALESCE(coupon, 'none') AS code, COUNT(*) FROM orders GROUP BY size, code ORDER BY COUNT(*) DESC, size, code`,
  `SELECT n, COUNT(*) FROM (SELECT order_id, SUM(quantity) AS n FROM order_items GROUP BY order_id) AS source
    GROUP BY n ORDER BY n`,
  `SELECT o.id, o.total, c.name, c.email FROM orders o LEFT JOIN customers c ON o.customer_id = c.id
    WHERE o.status = 'refunded' AND o.shipped IS NULL ORDER BY o.total DESC, o.id LIMIT 200`,
  `SELECT DATE(CONVERT_TZ(created_at, 'UTC', 'Europe/Berlin')) AS d, COUNT(*) FROM page_views
    WHERE CONVERT_TZ(created_at, 'UTC', 'Europe/Berlin') >= '2024-10-01' AND event = 'purchase' GROUP BY d
    ORDER BY d`,
  // Superset
  `SELECT {SUBSTRING_INDEX(SUBSTRING_INDEX(path, '/', 2), '/', -1)
    ~ split_part(path, '/', 2)} AS section, props->>'$.device' AS device, COUNT(*), AVG(latency_ms) FROM page_views
    GROUP BY section, device ORDER BY section, device`,
  `SELECT LAST_DAY(created_at) AS m, SUM(IF(status = 'refunded', total, 0)) / SUM(total), COUNT(DISTINCT coupon)
    FROM orders GROUP BY m ORDER BY m`,
  `SELECT c.country, p.category, SUM(i.price * i.quantity) AS revenue, COUNT(DISTINCT c.id) FROM order_items i
    JOIN orders o ON o.id = i.order_id JOIN customers c ON c.id = o.customer_id
    JOIN products p ON p.id = i.product_id WHERE DATE_FORMAT(o.created_at, '%Y-%m') = '2024-11' GROUP BY 1, 2
    ORDER BY 1, 2`,
  `SELECT props->>'$.utm.source' AS source, COUNT(DISTINCT props->>'$.visit') FROM page_views GROUP BY source
    ORDER BY source`,
  `SELECT COUNT(*) FROM page_views WHERE {path REGEXP '^/(blog|help)/[0-9]*7$'
    ~ regexp_matches(path, '^/(blog|help)/[0-9]*7$')}`,
  `SELECT brand, MIN(price), MAX(price), AVG(CAST(attributes->>'$.grams' AS DECIMAL(8, 1))) FROM products
    GROUP BY brand HAVING COUNT(*) > 3 ORDER BY brand`,
  // Grafana
  `SELECT UNIX_TIMESTAMP(created_at) DIV 3600 * 3600 AS t, POWER(2, FLOOR(LOG2(latency_ms))) AS bucket, COUNT(*)
    FROM page_views WHERE UNIX_TIMESTAMP(created_at) >= 1735084800 GROUP BY 1, 2 ORDER BY 1, 2`,
  `SELECT 'this week', SUM(total) FROM orders WHERE created_at >= CURDATE() - INTERVAL 1 WEEK UNION ALL
    SELECT 'last week', SUM(total) FROM orders
    WHERE created_at >= CURDATE() - INTERVAL 2 WEEK AND created_at < CURDATE() - INTERVAL 1 WEEK`,
  `SELECT d, AVG(n) OVER (ORDER BY d ROWS 6 PRECEDING), n - LAG(n, 7) OVER (ORDER BY d)
    FROM (SELECT DATE(created_at) AS d, COUNT(DISTINCT customer_id) AS n FROM page_views GROUP BY d) AS daily
    ORDER BY d`,
  'SELECT event, TIMESTAMPDIFF(SECOND, MAX(created_at), NOW()) FROM page_views GROUP BY event ORDER BY event',
  `SELECT COUNT(*), AVG(latency_ms) FROM page_views
    WHERE CAST(created_at AS TIME) BETWEEN '09:00:00' AND '17:30:00' AND {WEEKDAY(created_at)
    ~ isodow(created_at) - 1} < 5`,
  `SELECT channel, COUNT(*) FROM orders
    WHERE COALESCE(shipped, NOW()) > created_at + INTERVAL 3 DAY AND status NOT IN ('cancelled', 'refunded')
    GROUP BY channel ORDER BY channel`,
  // dbt
  `WITH RECURSIVE days (d) AS (SELECT DATE '2024-10-01' UNION ALL SELECT CAST(d + INTERVAL 1 DAY AS DATE) FROM days
    WHERE d < '2024-12-31') SELECT d, COUNT(o.id), COALESCE(SUM(o.total), 0) FROM days
    LEFT JOIN orders o ON DATE(o.created_at) = d GROUP BY d ORDER BY d`,
  `WITH sales AS (SELECT p.category, p.title, SUM(i.quantity * i.price) AS amount FROM order_items i
    JOIN products p ON p.id = i.product_id GROUP BY 1, 2) SELECT *
    FROM (SELECT category, title, amount / SUM(amount) OVER (PARTITION BY category) AS part, DENSE_RANK() OVER
    (PARTITION BY category ORDER BY amount DESC) AS place FROM sales) AS ranked WHERE place <= 3
    ORDER BY category, place`,
  `SELECT a.product_id, b.product_id, COUNT(*) AS n FROM order_items a
    JOIN order_items b ON b.order_id = a.order_id AND a.product_id < b.product_id GROUP BY 1, 2
    ORDER BY n DESC, 1, 2 LIMIT 20`,
  `SELECT v.props->>'$.utm.source' AS source, COUNT(DISTINCT o.id) FROM orders o
    JOIN page_views v ON v.customer_id = o.customer_id AND v.created_at BETWEEN o.created_at - INTERVAL 1 DAY AND
    o.created_at WHERE o.created_at >= '2024-07-01' GROUP BY source ORDER BY source`,
  "SELECT COUNT(DISTINCT MD5(CONCAT_WS('-', id, email, country))) FROM customers",
  `WITH steps AS (SELECT event, LEAD(event) OVER (PARTITION BY customer_id ORDER BY created_at, id) AS next_event
    FROM page_views WHERE customer_id IS NOT NULL AND created_at >= '2024-06-01') SELECT event, next_event, COUNT(*)
    FROM steps GROUP BY 1, 2 ORDER BY 1, 2`,
  // ORMs
  `SELECT o.channel, COUNT(*) FROM orders o WHERE o.created_at = (SELECT MIN(x.created_at) FROM orders x
    WHERE x.customer_id = o.customer_id) GROUP BY o.channel ORDER BY o.channel`,
  `SELECT COUNT(*) FROM customers c WHERE (SELECT COUNT(*) FROM orders o
    WHERE o.customer_id = c.id AND EXISTS (SELECT 1 FROM order_items i
    WHERE i.order_id = o.id AND i.discount > 0.2)) >= 3`,
  `SELECT c.segment, AVG(DATEDIFF(s.created_at, c.created_at)) FROM customers c
    LEFT JOIN LATERAL (SELECT o.created_at FROM orders o WHERE o.customer_id = c.id
    ORDER BY o.created_at LIMIT 1 OFFSET 1) AS s ON TRUE GROUP BY c.segment ORDER BY c.segment`,
  `SELECT o.id, GROUP_CONCAT(p.title ORDER BY i.id) FROM orders o JOIN order_items i ON i.order_id = o.id
    JOIN products p ON p.id = i.product_id WHERE o.total > 900 GROUP BY o.id ORDER BY o.id DESC LIMIT 50`,
  `SELECT COUNT(*) FROM (SELECT DISTINCT c.id, c.name, c.email FROM customers c
    INNER JOIN orders o ON o.customer_id = c.id WHERE o.coupon LIKE 'SAVE1%' AND c.id NOT IN (SELECT customer_id
    FROM page_views WHERE event = 'checkout' AND customer_id IS NOT NULL)) AS subquery`,
  `SELECT p.id, (SELECT SUM(i.quantity * i.price) / NULLIF(SUM(i.quantity), 0) FROM order_items i
    WHERE i.product_id = p.id) FROM products p WHERE {'eco' MEMBER OF (p.attributes->'$.tags')
    ~ list_contains(p.attributes->>'$.tags[*]', 'eco')} AND p.category = 'Books' ORDER BY p.id`,
];
