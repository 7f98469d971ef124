/**
 * Statements that change the binlog's files. All except PURGE write a record to storage, so every process that writes
 * the binlog applies them at the same position.
 */

import { pause } from '../../../base/index.ts';
import { SqlError, sqlErrors } from '../../../engine/index.ts';
import type { PurgeBinaryLogs } from '../../../parser/index.ts';
import { changeKeys, inTransaction } from '../../metadata/metadata-transaction.ts';
import {
  type BinlogStart,
  binlogRotationKey,
  binlogSettingsKey,
  binlogStartKey,
  decodeBinlogSettings,
  encodeBinlogRecord,
} from '../../schema/catalog/binlog-records.ts';
import { restartSlots } from '../../schema/catalog/binlog-slots.ts';
import { restartSecondaryBinlogs } from '../../schema/catalog/side-logs.ts';
import {
  BINLOG_DIFFERS,
  BINLOG_HISTORY_LOST,
  BINLOG_STALLED_TEXT,
  type BinaryLog,
  type LogStatus,
} from '../../statement/binary-log.ts';
import type { Session, SessionWith } from '../state/session.ts';
import { forgetAppliedGtids } from './replica.ts';
import { addWarning } from './rows.ts';

const LARGEST_FILE_NUMBER = 2_000_000_000;
const MAX_RESTART_POLLS = 50;
const RESTART_POLL_MS = 200;

/** PURGE BINARY LOGS TO and PURGE BINARY LOGS BEFORE. */
export async function purgeBinaryLogs(
  session: SessionWith<'binlog'>,
  { to, before }: PurgeBinaryLogs,
  source: Buffer,
): Promise<void> {
  const { binlog } = session.server;
  if (binlog === undefined) return;
  if (to !== undefined) await binlog.purge({ file: to });
  if (before !== undefined) {
    const time = source.toString('utf8', before.start, before.end);
    const { value } = await session.statements.evaluate(`UNIX_TIMESTAMP(CAST((${time}) AS DATETIME(6)))`);
    await binlog.purge({ beforeMs: Number(value ?? 0) * 1000 });
    const [active, ...others] = await binlog.files('', { mayLag: true });
    if (active !== undefined && others.length === 0) {
      addWarning(session, sqlErrors.warnPurgeLogIsActive(`./${active.name}`));
    }
  }
}

/** FLUSH BINARY LOGS. A new file starts after all transactions committed so far. */
export async function rotateBinaryLog({ server }: SessionWith<'binlog'>): Promise<void> {
  if (server.binlog === undefined) return;
  const value = Buffer.from(String(await server.storage.currentTs()));
  await changeKeys(server.storage, [{ key: binlogRotationKey, value }]);
}

/**
 * RESET MASTER [TO n] and RESET BINARY LOGS AND GTIDS [TO n]. The binlog restarts at the first GTID, with file 1 or
 * file n.
 */
export async function resetBinaryLogs(session: SessionWith<'binlog' | 'gtidClaims'>, target: string): Promise<void> {
  const { binlog, storage } = session.server;
  const text = /\bto\s+(\S+)$/.exec(target)?.[1] ?? '1';
  const firstFile = Number(text);
  if (!(firstFile >= 1 && firstFile <= LARGEST_FILE_NUMBER)) {
    throw sqlErrors.resetMasterToValueOutOfRange(text, LARGEST_FILE_NUMBER);
  }
  await forgetAppliedGtids(session);
  if (binlog === undefined) return;
  const status = await statusUnlessStopped(binlog).catch((error: unknown) => void requireStallError(error));
  if (status?.file === '') return;
  await inTransaction(storage, async (transaction) => {
    const after = String(transaction.startTs);
    const set = await transaction.get(binlogSettingsKey);
    const before = set && decodeBinlogSettings(set);
    const settings = before && { ...before, adopted: undefined, sides: restartSecondaryBinlogs(before.sides, after) };
    const start: BinlogStart = { uuid: binlog.serverUuid, after, purged: 0, firstFile, settings };
    transaction.put(binlogStartKey, encodeBinlogRecord(start));
    if (settings !== undefined) transaction.put(binlogSettingsKey, encodeBinlogRecord(settings));
    await restartSlots(transaction, firstFile);
  });
  storage.notices?.publish('settings');
  await waitForRestart(session, binlog).catch((error: unknown) => addWarning(session, requireStallError(error)));
}

/** Waits for the new binlog, so that later readers use it. A stopped node polls for the reset every few seconds. */
async function waitForRestart({ env }: Session, binlog: BinaryLog): Promise<void> {
  for (let poll = 0; poll < MAX_RESTART_POLLS; poll++) {
    if ((await statusUnlessStopped(binlog)) !== undefined) return;
    await pause(env.timers, RESTART_POLL_MS);
  }
  await binlog.status();
}

/** Rethrows the error unless it says that the change feed does not advance, which must not prevent a reset. */
function requireStallError(error: unknown): SqlError {
  if (error instanceof SqlError && error.message.includes(BINLOG_STALLED_TEXT)) return error;
  throw error;
}

/** Returns undefined while the binlog is stopped because its history was garbage collected, or its copies differ. */
async function statusUnlessStopped(binlog: BinaryLog): Promise<LogStatus | undefined> {
  try {
    return await binlog.status();
  } catch (error) {
    if (error instanceof SqlError && [BINLOG_HISTORY_LOST, BINLOG_DIFFERS].some((text) => error.message.includes(text)))
      return undefined;
    throw error;
  }
}
