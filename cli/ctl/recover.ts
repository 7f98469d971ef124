/**
 * `shoal ctl recover`: unsafe recovery of regions that have permanently lost their quorum. The command shows which data
 * may be lost and asks for confirmation. PD then does the recovery, even if the command is interrupted.
 */

import { createInterface } from 'node:readline/promises';
import { ConfigError, pause, realEnv, recoverWith } from '../../base/index.ts';
import {
  type DataLossReport,
  type PdAdmin,
  PdError,
  type PossibleDataLoss,
  type RecoveryRecord,
} from '../../pd/index.ts';
import { tableText } from '../shell/table-text.ts';

export interface RecoverOptions {
  readonly storeIds: readonly number[];
  readonly isAgreed: boolean;
  readonly isJson: boolean;
}

const POLL_MS = 500;
/** How long to wait for the surviving stores to report. They send a heartbeat every ten seconds. */
const LOSS_ASSESSMENT_TIMEOUT_MS = 40_000;
const MAX_PRINTED_REGION_ROWS = 50;
const LISTED_REGIONS = 200;

const DATA_LOSS_DESCRIPTIONS: Readonly<Record<PossibleDataLoss, string>> = {
  nothing: 'no acknowledged writes: this replica was the leader',
  'last-writes': 'the latest writes, if only the lost stores had them',
  'later-writes': 'more than the latest writes: this replica was lagging',
  everything: 'everything: no replica is left, so the region will be empty',
};

/** Rejects with ConfigError if the user declines or a store does not respond, or with PdError. */
export async function recover(pd: PdAdmin, { storeIds, isAgreed, isJson }: RecoverOptions): Promise<void> {
  const say = (text: string): void => {
    if (!isJson) process.stdout.write(text);
  };
  const losses = await assessDataLoss(pd, storeIds, say);
  if (losses.lostStores.length === 0) {
    say('Every region has a quorum: there is nothing to recover.\n');
    if (isJson) process.stdout.write(`${JSON.stringify(losses)}\n`);
    return;
  }
  say(textOf(losses));
  if (!isAgreed) await requireConfirmation(isJson ? `${JSON.stringify(losses)}\n` : '');
  const lost = losses.lostStores.map(({ storeId }) => storeId);
  await pd.ask({ kind: 'recover', storeIds: lost });
  const record = await waitForRecovery(pd, say);
  if (isJson) process.stdout.write(`${JSON.stringify(record)}\n`);
  else process.stdout.write(outcomeOf(record));
  if (record.problem !== null) process.exitCode = 1;
}

async function assessDataLoss(
  pd: PdAdmin,
  storeIds: readonly number[],
  say: (text: string) => void,
): Promise<DataLossReport> {
  const { clock, timers } = realEnv;
  const endMs = clock.monotonicMs() + LOSS_ASSESSMENT_TIMEOUT_MS;
  for (let attempt = 0; ; attempt++) {
    const isLate = clock.monotonicMs() > endMs;
    const losses = await pd.ask({ kind: 'losses', storeIds }).catch((error: unknown) => {
      if (isLate || !(error instanceof PdError) || error.kind !== 'unavailable') throw error;
      return undefined;
    });
    if (losses?.waitingFor.length === 0) return losses;
    if (attempt === 0) say('Collecting reports from the surviving stores; this takes a few seconds.\n');
    if (isLate && losses !== undefined) {
      const { waitingFor } = losses;
      const silent = waitingFor.map(({ storeId, address }) => `${storeId} (${address})`).join(', ');
      throw new ConfigError(
        `store ${silent} does not respond. Start it or, if it is permanently lost too, add it to the list of lost stores`,
      );
    }
    await pause(timers, POLL_MS);
  }
}

export async function requireConfirmation(json: string): Promise<void> {
  process.stdout.write(json);
  if (!process.stdin.isTTY) throw new ConfigError('nothing was changed; use --yes to accept the possible data loss');
  const terminal = createInterface({ input: process.stdin, output: process.stdout });
  const answer = await terminal.question('Remove these stores permanently? Type yes: ');
  terminal.close();
  if (answer.trim().toLowerCase() !== 'yes') throw new ConfigError('nothing was changed');
}

export async function waitForRecovery(pd: PdAdmin, say: (text: string) => void): Promise<RecoveryRecord> {
  let printedMs = 0;
  for (;;) {
    // Errors are ignored, because PD may be electing a new leader.
    const record = await pd.ask({ kind: 'recovery' }).catch(recoverWith(() => null));
    for (const { atMs, text } of record?.steps ?? []) {
      if (atMs <= printedMs) continue;
      printedMs = atMs;
      say(`${new Date(atMs).toISOString()}  ${text}\n`);
    }
    if (record !== null && record.endedAtMs !== null) return record;
    await pause(realEnv.timers, POLL_MS);
  }
}

/* ------------------------------------------------------------------ text output */

function textOf({ lostStores, regionCount, regions }: DataLossReport): string {
  const stores = lostStores.map(({ storeId, address }) => `${storeId} (${address})`).join(', ');
  const rows = regions
    .slice(0, MAX_PRINTED_REGION_ROWS)
    .map(({ regionId, startKey, storeId, lastIndex, loss }) => [
      regionId === null ? '' : String(regionId),
      startKey === '' ? 'the first key' : startKey,
      storeId === null ? '' : `store ${storeId}, entry ${lastIndex}`,
      DATA_LOSS_DESCRIPTIONS[loss],
    ]);
  const names = ['region', 'start key', 'recovered from', 'may be missing'];
  const table = rows.length === 0 ? '' : tableText({ names, isNumber: names.map(() => false), rows });
  const more = regionCount > rows.length ? `… and ${regionCount - rows.length} more\n` : '';
  return `Stores to remove permanently: ${stores}. Data that only they hold is lost, and they cannot rejoin with their old data.
${regionCount === 0 ? 'No region needs them for a quorum.\n' : `${regionCount} regions have no quorum without them:\n`}${table}${more}\
The lost stores may have acknowledged other writes. If one of them can be repaired, do that instead.
`;
}

export function outcomeOf({ problem, regionCount, regions }: RecoveryRecord): string {
  if (problem !== null) return `The recovery is incomplete: ${problem}. Run the same command again.\n`;
  if (regionCount === 0) return 'Done. The replicas of the lost stores will be rebuilt on the other stores.\n';
  const ids = regions.flatMap(({ regionId }) => (regionId === null ? [] : [regionId]));
  const listed = ids.slice(0, LISTED_REGIONS).join(', ');
  const where = ids.length === regionCount && ids.length <= LISTED_REGIONS ? ` WHERE region_id IN (${listed})` : '';
  return `All regions are available again. Lost writes may have left indexes inconsistent. Run CHECK TABLE on the tables from
  SELECT DISTINCT db_name, table_name FROM information_schema.tikv_region_status${where}
and compare them with the binary log or a backup.
The cluster starts a new history with a new server UUID. Take a new backup. Replicas and CDC tools that have
transactions from beyond the fork get error 1236, and need a new snapshot.
`;
}
