import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Command } from 'commander';
import { configSchema } from '../../cli/config.ts';
import { flagValues, withConfigFlags } from '../../cli/config-flags.ts';

test('--election-timeout-ms sets the timeout, but not below the time on which leases rest', () => {
  for (const name of ['start', 'pd', 'store'] as const) {
    const timeoutOf = (text: string): number => {
      const command = withConfigFlags(new Command(), name).parse(['--election-timeout-ms', text], { from: 'user' });
      return configSchema.parse(flagValues(name, command.opts())).raft['election-timeout-ms'];
    };
    assert.equal(timeoutOf('3000'), 3000);
    assert.throws(() => timeoutOf('500'), /1000/);
  }
});
