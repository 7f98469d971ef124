/** The tables that the tests of orders and lookups share. */

import { PlanChecker } from './plan-checker.ts';

const SALE = {
  columns: 'id INT NOT NULL, buyer INT NOT NULL, shop INT NOT NULL, at DATETIME, code INT, total INT',
  row: "n, 1 + n * 7 % 1100, n % 3, IF(n % 50 = 0, NULL, '2024-01-01' + INTERVAL n HOUR), IF(n % 9 = 0, NULL, n * 3), n % 97",
  rowCount: 1200,
};

export async function openShop(): Promise<PlanChecker> {
  const checker = await PlanChecker.open([
    { name: 'sale', keys: 'PRIMARY KEY (id), KEY (buyer), KEY (shop, at), KEY (code DESC)', ...SALE },
    {
      name: 'ranged',
      keys: 'PRIMARY KEY (id), KEY (at)',
      partitions: `PARTITION BY RANGE (id) (
        PARTITION early VALUES LESS THAN (400), PARTITION late VALUES LESS THAN (1198), PARTITION rest VALUES LESS THAN MAXVALUE)`,
      ...SALE,
    },
    {
      name: 'hashed',
      keys: 'PRIMARY KEY (id), KEY (code DESC)',
      partitions: 'PARTITION BY HASH (id) PARTITIONS 3',
      ...SALE,
    },
    {
      name: 'buyer',
      columns: 'id INT NOT NULL, boss INT, name VARCHAR(20)',
      keys: 'PRIMARY KEY (id)',
      row: "n, n DIV 4, CONCAT('b', n)",
      rowCount: 900,
    },
    {
      name: 'pick',
      columns: 'id INT NOT NULL, x INT',
      keys: 'PRIMARY KEY (id)',
      row: 'n, ELT(n, 15, 8, NULL, 5000)',
      rowCount: 4,
    },
  ]);
  await checker.run('CREATE VIEW live AS SELECT id AS number, at, shop FROM sale WHERE total >= 0');
  await checker.run('CREATE VIEW sold AS SELECT s.id, s.code, b.name FROM sale s JOIN buyer b ON b.id = s.buyer');
  await checker.run(
    'CREATE VIEW offered AS SELECT s.id, s.code, b.name FROM sale s LEFT JOIN buyer b ON b.id = s.buyer',
  );
  return checker;
}
