/** Random statements on a table with vectors. Only Shoal can be their source. */

import type { Choices } from '../../fuzz/choices.ts';

const STEPS = 6;

function vector(choices: Choices): string {
  return `'[${choices.some(3, () => choices.of([0, 1, -0.1, 1e-30, 3e38, 16_777_217, 0.7]))}]'`;
}

function index(choices: Choices): string {
  return choices.of(['((VEC_COSINE_DISTANCE(e)))', '((VEC_L2_DISTANCE(e))) USING HNSW', '(e) DISTANCE=cosine']);
}

function insert(choices: Choices): string {
  const rows = choices.some(
    4,
    () => `(${choices.below(20)}, ${choices.once(5) ? 'NULL' : vector(choices)}, ${vector(choices)})`,
  );
  return `REPLACE INTO embedding (id, e, other) VALUES ${rows}`;
}

export function drawVectorTable(choices: Choices): readonly string[] {
  const partitions = choices.of(['', '', 'PARTITION BY HASH (id) PARTITIONS 2']);
  return [
    `CREATE TABLE embedding (id INT PRIMARY KEY, e VECTOR(3), other VECTOR, VECTOR INDEX v ${index(choices)}) ${partitions}`,
    insert(choices),
  ];
}

export function drawVectorChanges(choices: Choices): readonly string[] {
  return choices
    .some(STEPS, (step) =>
      choices.of([
        [insert(choices)],
        [`UPDATE embedding SET e = e * '[0.5,-1,0]' WHERE id > ${choices.below(20)}`],
        [`DELETE FROM embedding ORDER BY VEC_L2_DISTANCE(e, ${vector(choices)}) LIMIT 1`],
        ['DROP INDEX v ON embedding', `CREATE VECTOR INDEX v ON embedding ${index(choices)}`],
        [`ALTER TABLE embedding ADD e${step} VECTOR(2) ${choices.of(['', 'NOT NULL'])}, ADD VECTOR INDEX (e${step})`],
        [
          `ALTER TABLE embedding MODIFY other ${choices.of(['VECTOR(3)', 'VECTOR VECTOR FORMAT BINARY', 'JSON', 'LONGBLOB'])}`,
        ],
        [
          `CREATE TABLE embedding${step} ${choices.of(['LIKE embedding', 'AS SELECT id, e FROM embedding', "(e VECTOR) SELECT x'0000803f' e"])}`,
        ],
        ['DROP TABLE embedding', 'FLASHBACK TABLE embedding'],
      ]),
    )
    .flat();
}
