/** Compares the binlog files of a cluster's nodes on their disks, independently of the nodes' own comparison. */

import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { createConnection, type RowDataPacket } from 'mysql2/promise';
import { FILE_FLAGS_OFFSET } from '../../binlog/files/listed-files.ts';
import type { CheckedLog } from '../../cli/ctl/binlog.ts';
import type { ClusterProcesses } from './cluster-process.ts';

const PROGRAM = join(import.meta.dirname, '..', '..', 'cli', 'shoal.cjs');
const LIMIT_MS = 120_000;
const POLL_MS = 100;

/** Rotates the binlog through the gateway at `url`. Returns the size of the earlier files, and throws if they differ. */
export async function requireIdenticalBinlogs(cluster: ClusterProcesses, url: string): Promise<number> {
  const connection = await createConnection({ uri: url });
  let names: string[];
  try {
    await connection.query('FLUSH BINARY LOGS');
    names = (await connection.query<RowDataPacket[]>('SHOW BINARY LOGS'))[0].map((row) => String(row['Log_name']));
  } finally {
    connection.destroy();
  }
  const members = [...cluster.nodes, ...cluster.binlogs].map(({ name }) => name);
  const pathOf = (member: string, file: string): string => join(cluster.directory, member, 'binlog', file);
  const current = names.pop() ?? '';
  const endMs = performance.now() + LIMIT_MS;
  for (const member of members) {
    for (; !existsSync(pathOf(member, current)); await delay(POLL_MS))
      if (performance.now() > endMs) throw new Error(`the binlog of ${member} has not reached ${current}`);
  }
  let total = 0;
  for (const file of names) {
    const copies = await Promise.all(members.map((member) => readFile(pathOf(member, file))));
    // A crash during a rotation can leave a file marked as in use.
    for (const copy of copies) copy[FILE_FLAGS_OFFSET] = 0;
    const first = copies[0]!;
    const other = copies.findIndex((copy) => !copy.equals(first));
    if (other >= 0) {
      const at = first.findIndex((byte, i) => byte !== copies[other]![i]);
      const sizes = members.map((member, i) => `${member} ${copies[i]!.length}`).join(', ');
      throw new Error(`${file} of ${members[other]} differs from that of ${members[0]} at ${at}; sizes: ${sizes}`);
    }
    total += first.length;
  }
  return total;
}

/** Runs `shoal ctl --json` with these words, and returns its exit status and its output. */
export function runCtl<T = readonly CheckedLog[]>(
  { drivers, pdDirectory }: ClusterProcesses,
  ...words: readonly string[]
): Promise<{ readonly status: number; readonly output: T }> {
  const pd = drivers.map(({ address }) => address).join(',');
  return new Promise((resolve, reject) => {
    execFile(
      process.execPath,
      [PROGRAM, 'ctl', '--pd', pd, '--data-dir', pdDirectory, '--json', ...words],
      (error, stdout, stderr) => {
        if (stdout === '') reject(new Error(`shoal ctl ${words.join(' ')}: ${stderr}`));
        else resolve({ status: Number(error?.code ?? 0), output: JSON.parse(stdout) as T });
      },
    );
  });
}

/** Throws unless the nodes themselves find their binlogs identical. */
export async function requireBinlogCheckPasses(cluster: ClusterProcesses): Promise<void> {
  const { status, output } = await runCtl(cluster, 'binlog', 'check');
  if (status !== 0) throw new Error(`shoal ctl binlog check has found ${JSON.stringify(output)}`);
}
