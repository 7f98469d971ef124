import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DirectoryTarget } from '../../backup/directory-target.ts';
import { manifestsIn } from '../../backup/layout.ts';
import { MemoryDisk } from '../../base/index.ts';
import { openBackedServer, run } from './backed-server.ts';

for (const [feature, definition] of [
  ['a global index', '(id INT, v TEXT, KEY (id) GLOBAL) PARTITION BY HASH (id) PARTITIONS 2'],
  ['a vector column', '(id INT, v VECTOR)'],
]) {
  test(`uncompressed backups have one format, with or without ${feature}, and can be restored`, async () => {
    const disk = new MemoryDisk();
    await using source = await openBackedServer(disk, '11111111-2222-4333-8444-555555555555');
    await run(
      source,
      'CREATE DATABASE d',
      'CREATE TABLE d.plain (id INT)',
      "BACKUP DATABASE * TO '/backup' COMPRESSION_LEVEL = 0",
    );
    await run(source, `CREATE TABLE d.t ${definition}`, "INSERT INTO d.t VALUES (1, '[1,2]')");
    for (const scope of ['TABLE d.plain', 'TABLE d.t', 'DATABASE d', 'DATABASE *'])
      await run(source, `BACKUP ${scope} TO '/backup' COMPRESSION_LEVEL = 0`);
    const formats = (await manifestsIn(new DirectoryTarget(disk, '/backup'))).map(({ format }) => format);
    assert.deepEqual(formats, [7, 7, 7, 7, 7]);
    await using restored = await openBackedServer(disk, '99999999-2222-4333-8444-555555555555');
    await run(restored, "RESTORE DATABASE * FROM '/backup'");
    for (const sql of ['SHOW CREATE TABLE d.t', 'SELECT * FROM d.t WHERE id = 1'])
      assert.deepEqual(await restored.rows(sql), await source.rows(sql));
  });
}
