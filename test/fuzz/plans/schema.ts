/**
 * The tables of the plan fuzzer: a shop with four tables of 50,000 rows, two small ones and four views. The data is the
 * same for every seed, so a reported query can be run again by itself.
 */

import type { Choices } from '../choices.ts';

export interface Column {
  readonly name: string;
  /** Returns a literal near the `share`th part of the column's values, for a share from 0 to 1. */
  readonly at: (share: number) => string;
  /** A column with few values is compared for equality only. */
  readonly hasFewValues?: boolean;
  readonly isNullable?: boolean;
  readonly isText?: boolean;
  /** The expression of a generated column, with `$` in place of the table's alias. */
  readonly expression?: string;
}

export interface Table {
  readonly name: string;
  readonly columns: readonly Column[];
  /** The columns that identify a row. */
  readonly key: readonly string[];
  /** The columns of each index, including the primary key. */
  readonly indexes: readonly (readonly string[])[];
  /** An integer column that is in no index. It is summed and updated. */
  readonly amount: string;
  /** For a view, the table whose relations it has. */
  readonly base?: string;
}

/** An equality that joins two tables. */
export interface Relation {
  readonly from: string;
  readonly table: Table;
  readonly to: string;
  /** Each row has hundreds of matches. */
  readonly isWide: boolean;
}

const ROWS = 50_000;
const PRODUCTS = 2000;
const SHOPS = 100;
const START_MS = Date.UTC(2023, 0, 1);
const MINUTES_PER_ROW = 10;

const nth = (count: number, share: number): number => 1 + Math.min(count - 1, Math.floor(share * count));
const integer = (name: string, count: number): Column => ({ name, at: (share) => String(nth(count, share)) });
const nullable = (column: Column): Column => ({ ...column, isNullable: true });
const few = (column: Column): Column => ({ ...column, hasFewValues: true });
const oneOf = (name: string, values: readonly string[]): Column =>
  few({ name, at: (share) => `'${values[nth(values.length, share) - 1]}'` });
const text = (name: string, prefix: string, count: number, suffix = ''): Column => ({
  name,
  isText: true,
  at: (share) => `'${prefix}${String(nth(count, share)).padStart(5, '0')}${suffix}'`,
});
const time = (name: string, length: number): Column => ({
  name,
  at: (share) => {
    const date = new Date(START_MS + nth(ROWS, share) * MINUTES_PER_ROW * 60_000);
    return `'${date.toISOString().replace('T', ' ').slice(0, length)}'`;
  },
});

const users: Table = {
  name: 'users',
  columns: [
    integer('id', ROWS),
    text('email', 'u', ROWS, '@example.com'),
    text('name', 'n', 9000),
    oneOf('country', ['de', 'fr', 'jp', 'us', 'br']),
    integer('city', 700),
    nullable(integer('referrer_id', ROWS)),
    time('created', 19),
    integer('score', 1000),
  ],
  key: ['id'],
  indexes: [['id'], ['email'], ['name'], ['country', 'city'], ['referrer_id'], ['created']],
  amount: 'score',
};

const orders: Table = {
  name: 'orders',
  columns: [
    integer('id', ROWS),
    integer('user_id', 20_000),
    integer('shop_id', SHOPS),
    oneOf('state', ['new', 'failed', 'paid', 'done']),
    nullable(integer('coupon', 500)),
    time('created', 19),
    { name: 'total', at: (share) => (share * 500).toFixed(2) },
    integer('weight', 90),
    { ...time('day', 10), expression: 'CAST($.created AS DATE)' },
  ],
  key: ['id'],
  indexes: [['id'], ['user_id', 'created'], ['shop_id', 'total'], ['state'], ['coupon'], ['day']],
  amount: 'weight',
};

const items: Table = {
  name: 'items',
  columns: [
    integer('order_id', ROWS / 2),
    few(integer('line', 4)),
    integer('product_id', PRODUCTS),
    nullable(integer('batch', 6000)),
    integer('quantity', 9),
  ],
  key: ['order_id', 'line'],
  indexes: [['order_id', 'line'], ['product_id'], ['batch', 'product_id']],
  amount: 'quantity',
};

const events: Table = {
  name: 'events',
  columns: [
    integer('id', ROWS),
    nullable(integer('user_id', ROWS)),
    oneOf('kind', ['login', 'view', 'click', 'error']),
    time('created', 19),
    integer('size', 300),
  ],
  key: ['id'],
  indexes: [['id'], ['user_id'], ['kind', 'created']],
  amount: 'size',
};

const products: Table = {
  name: 'products',
  columns: [integer('id', PRODUCTS), text('sku', 'p', PRODUCTS), integer('category', 40), integer('price', 200)],
  key: ['id'],
  indexes: [['id'], ['sku'], ['category']],
  amount: 'price',
};

const shops: Table = {
  name: 'shops',
  columns: [integer('id', SHOPS), few(integer('region', 8)), integer('rating', 50)],
  key: ['id'],
  indexes: [['id'], ['region']],
  amount: 'rating',
};

export const LARGE_TABLES: readonly Table[] = [users, orders, items, events];
export const TABLES: readonly Table[] = [...LARGE_TABLES, products, shops];

/** Each view has the columns of its base table. */
export const VIEWS: readonly Table[] = [
  { ...users, name: 'active_users', base: 'users' },
  { ...orders, name: 'user_orders', base: 'orders' },
  { ...items, name: 'product_items', base: 'items' },
  { ...events, name: 'user_events', base: 'events' },
];

const FOREIGN_KEYS: readonly (readonly [child: Table, column: string, parent: Table])[] = [
  [orders, 'user_id', users],
  [orders, 'shop_id', shops],
  [items, 'order_id', orders],
  [items, 'product_id', products],
  [events, 'user_id', users],
  [users, 'referrer_id', users],
];

export function relationsOf({ name, base = name }: Table): readonly Relation[] {
  return FOREIGN_KEYS.flatMap(([child, column, parent]) => [
    ...(child.name === base ? [{ from: column, table: parent, to: 'id', isWide: false }] : []),
    ...(parent.name === base ? [{ from: 'id', table: child, to: column, isWide: parent === shops }] : []),
  ]);
}

/** Returns the table, or sometimes a view of it. */
export function tableOrView(table: Table, choices: Choices): Table {
  return (choices.once(6) ? VIEWS.find(({ base }) => base === table.name) : undefined) ?? table;
}

/** A number below `bound` that depends on the row number `n`, and is unrelated to those with other names. */
const random = (name: string, bound: number): string => `CRC32(MD5(CONCAT('${name}', n))) % ${bound}`;
const padded = (number: string): string => `LPAD(${number}, 5, '0')`;
const CREATED = `TIMESTAMP '2023-01-01 00:00:00' + INTERVAL n * ${MINUTES_PER_ROW} MINUTE`;
const fill = (target: string, rows: number, values: string): string =>
  `INSERT INTO ${target} SELECT ${values} FROM (SELECT 250 * a.n + b.n + 1 AS n FROM counter a, counter b) numbers
   WHERE n <= ${rows} ORDER BY n`;

export const SET_UP: readonly string[] = [
  'CREATE TABLE counter (n INT PRIMARY KEY)',
  `INSERT INTO counter VALUES ${Array.from({ length: 250 }, (_, n) => `(${n})`).join()}`,
  `CREATE TABLE users (id INT PRIMARY KEY, email VARCHAR(40) NOT NULL, name VARCHAR(20) NOT NULL, country CHAR(2) NOT NULL,
     city INT NOT NULL, referrer_id INT, created DATETIME NOT NULL, score INT NOT NULL,
     UNIQUE KEY (email), KEY (name), KEY (country, city), KEY (referrer_id), KEY (created))`,
  `CREATE TABLE orders (id BIGINT UNSIGNED PRIMARY KEY, user_id INT NOT NULL, shop_id INT NOT NULL, state VARCHAR(8) NOT NULL,
     coupon INT, created DATETIME NOT NULL, total DECIMAL(8, 2) NOT NULL, weight INT NOT NULL,
     day DATE AS (CAST(created AS DATE)),
     KEY (user_id, created), KEY (shop_id, total), KEY (state), KEY (coupon), KEY (day))`,
  `CREATE TABLE items (order_id BIGINT UNSIGNED, line INT, product_id INT NOT NULL, batch INT, quantity INT NOT NULL,
     PRIMARY KEY (order_id, line), KEY (product_id), KEY (batch, product_id))`,
  `CREATE TABLE events (id BIGINT PRIMARY KEY, user_id INT, kind VARCHAR(8) NOT NULL, created DATETIME NOT NULL,
     size INT NOT NULL, KEY (user_id), KEY (kind, created))
   PARTITION BY RANGE (id) (PARTITION p0 VALUES LESS THAN (10000), PARTITION p1 VALUES LESS THAN (25000),
     PARTITION p2 VALUES LESS THAN (40000), PARTITION p3 VALUES LESS THAN MAXVALUE)`,
  `CREATE TABLE products (id INT PRIMARY KEY, sku VARCHAR(10) NOT NULL, category INT NOT NULL, price INT NOT NULL,
     UNIQUE KEY (sku), KEY (category))`,
  'CREATE TABLE shops (id INT PRIMARY KEY, region INT NOT NULL, rating INT NOT NULL, KEY (region))',
  fill(
    'users',
    ROWS,
    `n, CONCAT('u', ${padded(`n * 7919 % ${ROWS} + 1`)}, '@example.com'), CONCAT('n', ${padded(`1 + ${random('name', 9000)}`)}),
     ELT(1 + ${random('country', 8)}, 'de', 'fr', 'jp', 'br', 'us', 'us', 'us', 'us'), 1 + ${random('city', 700)},
     IF(n % 5 = 0, 1 + ${random('referrer', ROWS)}, NULL), ${CREATED}, 1 + ${random('score', 1000)}`,
  ),
  // As in a real queue, the unfinished orders are the most recent ones.
  fill(
    'orders (id, user_id, shop_id, state, coupon, created, total, weight)',
    ROWS,
    `n, 1 + ${random('user', 20_000)}, 1 + ${random('shop', SHOPS)},
     CASE WHEN n > ${ROWS - 300} THEN 'new' WHEN n % 199 = 0 THEN 'failed' WHEN n % 7 = 0 THEN 'paid' ELSE 'done' END,
     IF(n % 10 = 0, 1 + ${random('coupon', 500)}, NULL), ${CREATED}, ${random('total', 50_000)} / 100, 1 + ${random('weight', 90)}`,
  ),
  fill(
    'items',
    ROWS,
    `(n + 3) DIV 4 * 2, 1 + (n + 3) % 4, 1 + ${random('product', PRODUCTS)},
     IF(n % 40 = 0, NULL, 1 + ${random('batch', 6000)}), 1 + ${random('quantity', 9)}`,
  ),
  fill(
    'events',
    ROWS,
    `n, IF(n % 25 = 0, NULL, 1 + ${random('visitor', ROWS)}),
     IF(n % 211 = 0, 'error', ELT(1 + ${random('kind', 6)}, 'login', 'click', 'click', 'view', 'view', 'view')),
     ${CREATED}, 1 + ${random('size', 300)}`,
  ),
  fill(
    'products',
    PRODUCTS,
    `n, CONCAT('p', ${padded('n')}), 1 + ${random('category', 40)}, 1 + ${random('price', 200)}`,
  ),
  fill('shops', SHOPS, `n, 1 + n % 8, 1 + ${random('rating', 50)}`),
  'CREATE VIEW active_users AS SELECT * FROM users WHERE score > 100',
  'CREATE VIEW user_orders AS SELECT o.*, u.email FROM orders o JOIN users u ON u.id = o.user_id',
  'CREATE VIEW product_items AS SELECT i.*, p.sku FROM items i JOIN products p ON p.id = i.product_id WHERE p.price > 10',
  'CREATE VIEW user_events AS SELECT e.*, u.email FROM events e LEFT JOIN users u ON u.id = e.user_id',
  `ANALYZE TABLE ${TABLES.map(({ name }) => name).join(', ')}`,
];
