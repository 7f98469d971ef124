import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RegionId } from '../../../../base/index.ts';
import type { HardState } from '../../../../raft/index.ts';
import { PendingLogItems } from '../../../../tikv-lite/raftstore/pending-items.ts';

test('repeated changes to the Raft term, vote and commit index of a replica are written once per group commit', () => {
  const pending = new PendingLogItems();
  const regionId = 7 as RegionId;
  let hardState: HardState | undefined = { term: 5, vote: 0, commit: 5 };
  const owner = {
    regionId,
    raft: {
      takeHardState(): HardState | undefined {
        const taken = hardState;
        hardState = undefined;
        return taken;
      },
    },
  };
  assert.ok(pending.isEmpty);
  pending.queueHardState(owner);
  pending.queueHardState(owner);
  pending.add([{ kind: 'truncated', regionId, index: 5, term: 5 }]);
  hardState = { term: 6, vote: 1, commit: 47 };
  assert.deepEqual(pending.takeInitialItems(), [{ kind: 'truncated', regionId, index: 5, term: 5 }]);
  assert.ok(!pending.isEmpty);
  assert.deepEqual(pending.takeHardStates(), [
    { kind: 'hard-state', regionId, hardState: { term: 6, vote: 1, commit: 47 } },
  ]);
  assert.ok(pending.isEmpty);
  pending.queueHardState(owner);
  assert.deepEqual(pending.takeHardStates(), []);
});
