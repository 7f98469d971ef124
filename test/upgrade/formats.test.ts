/** The package version must change with each storage or protocol format. docs/internals/formats.md records the current formats. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { JOBS_FORMAT } from '../../backup/job-records.ts';
import {
  FORMAT as BACKUP,
  CHAINED_LOG_FORMAT,
  ENCRYPTED_FORMAT as ENCRYPTED_BACKUP,
  SNAPSHOT_FORMAT,
} from '../../backup/layout.ts';
import { NEWEST_EVENT_FORMAT, NEWEST_FEATURE_VERSION, version } from '../../base/index.ts';
import { FORMAT as BINLOG_VERDICTS } from '../../binlog/compare/stored-verdicts.ts';
import { FORMAT as BINLOG_CHECKPOINT } from '../../binlog/files/checkpoint.ts';
import { FORMAT as MEMBER_LIST } from '../../cli/access/credentials.ts';
import { FORMAT as NODE_RECORD } from '../../cli/data-directory/node-record.ts';
import { FORMAT as EMBEDDED_SNAPSHOT } from '../../embedded/snapshot.ts';
import { BROWSER_FORMAT } from '../../embedded/tabs/shared-backend.ts';
import { SPATIAL_INDEX_FORMAT, STRING_KEY_FORMAT } from '../../engine/index.ts';
import { FORMAT as PD_MEMBERS } from '../../pd/replica/open-member.ts';
import { MOVED_MARKER_FORMAT as PD_DIRECTORY, FORMAT as PD_STATE } from '../../pd/state/durable-state.ts';
import { VECTOR_INDEX_FORMAT } from '../../sql/columnar/storage/vector-index/index-format.ts';
import { FORMAT as COLUMNAR_REPLICA_FILES } from '../../sql/columnar/worker/manifest.ts';
import { FORMAT as XA_RECORDS } from '../../sql/schema/catalog/xa-records.ts';
import { ACCOUNT_RECORD_FORMAT } from '../../sql/schema/privilege/account-records.ts';
import { FORMAT as TABLE_STATISTICS } from '../../sql/schema/statistics/collected-table.ts';
import { FUNCTION_REVISION } from '../../sql/schema/table/function-revision.ts';
import { FORMAT as PLAN_BINDINGS } from '../../sql/session/plan-bindings/binding-store.ts';
import { FORMAT as REPLICATION_CHANNELS } from '../../sql/session/replication/channels/channel-records.ts';
import { FORMAT as CHANGE_FEED_CHECKPOINT } from '../../tikv-lite/feed/persisted-writes.ts';
import { BINLOG_NOTE_FORMAT, ORDER_RECORD_FORMAT } from '../../tikv-lite/index.ts';
import { FORMAT_VERSION as RAFT_COMMANDS } from '../../tikv-lite/raftstore/command-codec.ts';
import { LOG_FORMAT_VERSION as RAFT_LOG } from '../../tikv-lite/raftstore/log/segment-format.ts';
import { STORE_FORMAT_VERSION as STORE_DIRECTORY } from '../../tikv-lite/raftstore/open-store.ts';
import { FORMAT_VERSION as RAFT_SNAPSHOTS } from '../../tikv-lite/raftstore/snapshot/format.ts';
import { FORMAT as RANGE_LOCK_RECORDS } from '../../tikv-lite/txn/range-lock-records.ts';

const FORMATS = {
  'Feature version': NEWEST_FEATURE_VERSION,
  'Store directory': STORE_DIRECTORY,
  'Raft log': RAFT_LOG,
  'Raft commands': RAFT_COMMANDS,
  'Raft snapshots': RAFT_SNAPSHOTS,
  'Change feed checkpoint': CHANGE_FEED_CHECKPOINT,
  'PD state': PD_STATE,
  'PD directory': PD_DIRECTORY,
  'PD members': PD_MEMBERS,
  'Binlog events': NEWEST_EVENT_FORMAT,
  'Binlog checkpoint': BINLOG_CHECKPOINT,
  'Backup jobs': JOBS_FORMAT,
  'Binlog verdicts': BINLOG_VERDICTS,
  'Backup target': BACKUP,
  'Encrypted backup target': ENCRYPTED_BACKUP,
  'Snapshot backup': SNAPSHOT_FORMAT,
  'Binlog backup': CHAINED_LOG_FORMAT,
  'Embedded snapshot': EMBEDDED_SNAPSHOT,
  'Browser storage': BROWSER_FORMAT,
  'Columnar replica files': COLUMNAR_REPLICA_FILES,
  'Table statistics': TABLE_STATISTICS,
  'Range lock records': RANGE_LOCK_RECORDS,
  'XA records': XA_RECORDS,
  'Spatial index entries': SPATIAL_INDEX_FORMAT,
  'String keys': STRING_KEY_FORMAT,
  'Function revision of generated columns': FUNCTION_REVISION,
  Accounts: ACCOUNT_RECORD_FORMAT,
  'Plan bindings': PLAN_BINDINGS,
  'Binlog notes': BINLOG_NOTE_FORMAT,
  'Order records on TiKV': ORDER_RECORD_FORMAT,
  'Replication channels': REPLICATION_CHANNELS,
  'Node record': NODE_RECORD,
  'List of members': MEMBER_LIST,
  'Vector index files': VECTOR_INDEX_FORMAT,
};

const root = join(import.meta.dirname, '..', '..', '..');

test('the documented table of storage formats names the current release and the formats that it writes', () => {
  const page = readFileSync(join(root, 'docs', 'internals', 'formats.md'), 'utf8');
  const lastColumn = [...page.matchAll(/^\| (.+?) \| (\S+) \|$/gm)].map(([, name, value]) => [name, value]);
  assert.deepEqual(
    Object.fromEntries(lastColumn),
    {
      Format: version.replace(/\d+$/, 'x'),
      ...Object.fromEntries(Object.entries(FORMATS).map(([name, format]) => [name, String(format)])),
    },
    'raise the version in package.json, and update the format table of docs/internals/formats.md',
  );
});

test('the npm lock file has the same version as package.json', () => {
  const lock = JSON.parse(readFileSync(join(root, 'package-lock.json'), 'utf8')) as { readonly version: string };
  assert.equal(lock.version, version);
});
