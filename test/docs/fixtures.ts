/** The tables, accounts and files that the SQL examples of the manual assume. */

/** A statement that contains one of these texts needs an external system, and is parsed but not run. */
export const ONLY_PARSED: readonly string[] = [
  // It connects to a replication source.
  'START REPLICA',
  // It connects to an object store.
  's3://',
];

/** Every page starts with this database. */
export const SHOP = `
  DROP DATABASE IF EXISTS shop; CREATE DATABASE shop; USE shop;
  CREATE TABLE item (id INT PRIMARY KEY, name VARCHAR(40), price DECIMAL(8,2), note TEXT, KEY (name));
  INSERT INTO item VALUES (1, 'tea', 3.20, NULL), (7, 'scones', 4.80, 'fresh');`;

interface Fixture {
  readonly setup?: string;
  /** Each value runs before the statements that contain its key. */
  readonly preconditions?: Readonly<Record<string, string>>;
  /** Undoes the changes outside `shop` that would affect other pages. */
  readonly cleanup?: string;
}

const ORDERS = `
  CREATE TABLE orders (id INT PRIMARY KEY, customer_id INT, total INT); INSERT INTO orders VALUES (1, 1, 30);`;

export const FIXTURES: Readonly<Record<string, Fixture>> = {
  'README.md': { setup: 'DROP DATABASE shop' },
  'docs/integrate/arrow.md': {
    setup: 'SET GLOBAL local_infile = ON',
    preconditions: { 'IMPORT INTO': 'DELETE FROM item', 'LOAD DATA': 'DELETE FROM item' },
  },
  'docs/operate/backup.md': {
    setup: `${ORDERS} CREATE TABLE customer (id INT PRIMARY KEY); CREATE DATABASE crm`,
    preconditions: { 'RESTORE TABLE shop.orders FROM': 'DROP TABLE orders' },
    cleanup: 'DROP DATABASE IF EXISTS shop_old',
  },
  'docs/integrate/binlog.md': { cleanup: 'DROP USER reader' },
  'docs/reference/compatibility.md': { cleanup: 'SET PERSIST shoal_strict_compatibility = OFF' },
  'docs/start/import.md': {
    setup: "SELECT * FROM item INTO OUTFILE '/data/items.parquet' FORMAT PARQUET; DELETE FROM item",
  },
  'docs/start/install.md': { cleanup: "ALTER USER root@localhost IDENTIFIED BY ''" },
  'docs/integrate/debezium.md': { cleanup: "SET GLOBAL binlog_slots = ''" },
  'docs/start/in-tests.md': { setup: 'DROP TABLE item' },
  'docs/integrate/migration.md': {
    setup: "CHANGE REPLICATION SOURCE TO SOURCE_HOST = '127.0.0.1' FOR CHANNEL 'shoal'",
    cleanup: 'DROP USER IF EXISTS mover',
  },
  'docs/operate/placement.md': {
    setup: 'CREATE TABLE orders (year INT) PARTITION BY RANGE (year) (PARTITION y2019 VALUES LESS THAN (2020))',
  },
  'docs/sql/query-plans.md': {
    setup: 'CREATE TABLE post (id INT PRIMARY KEY, author INT, created DATETIME, KEY by_author (author))',
  },
  'docs/operate/recovery.md': {
    setup: 'CREATE TABLE item_tag (id INT PRIMARY KEY); CREATE PROCEDURE restock() DO 0',
    preconditions: {
      RECYCLE_BIN: 'DROP TABLE item',
      'TO item_old': 'DROP TABLE item',
      'FLASHBACK DATABASE': 'DROP DATABASE shop',
      'SELECT COUNT(*)': `DROP DATABASE shop_old; FLASHBACK DATABASE shop_old TO shop; USE shop;
        RENAME TABLE item_old TO item; DELETE FROM item`,
      'ADD COLUMN note': 'ALTER TABLE item DROP COLUMN note',
    },
  },
  'docs/integrate/replication.md': { setup: ORDERS, cleanup: 'RESET REPLICA ALL' },
  'docs/operate/resource-groups.md': { setup: 'CREATE USER analyst' },
  'docs/operate/security.md': { cleanup: 'SET PERSIST require_secure_transport = OFF' },
  'docs/sql/sql-extensions.md': {
    setup: `CREATE TABLE sale (id INT PRIMARY KEY, region INT, item INT, total INT); INSERT INTO sale VALUES (1, 1, 7, 30);
      CREATE VIEW this_year AS TABLE sale; CREATE VIEW last_year AS TABLE sale;
      CREATE TABLE ticket (id BIGINT PRIMARY KEY AUTO_INCREMENT)`,
    preconditions: { 'CREATE TABLE ticket': 'DROP TABLE ticket' },
  },
  'docs/sql/transactions.md': {
    setup: 'CREATE TABLE account (id INT PRIMARY KEY, balance INT); INSERT INTO account VALUES (1, 100)',
  },
  'docs/reference/advisories.md': { setup: 'CREATE TABLE job (id INT PRIMARY KEY, at TIMESTAMP, KEY by_time (at))' },
};
