import { test } from 'node:test';
import { DirectoryTarget } from '../../backup/directory-target.ts';
import { MemoryDisk } from '../../base/index.ts';
import { targetContract } from './target-contract.ts';

for (const [name, check] of Object.entries(targetContract))
  test(`a directory as backup target: ${name}`, async () => {
    const disk = new MemoryDisk();
    await check(async () => new DirectoryTarget(disk, 'local:///backup'));
  });
