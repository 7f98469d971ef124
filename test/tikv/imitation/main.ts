/** Runs `pd` or `store` with the flags of the `shoal` command, as an imitation of TiKV's PD or of a TiKV store. */

import { Command } from 'commander';
import { loadConfig } from '../../../base/index.ts';
import { describeProcess } from '../../../cli/assembly/presets.ts';
import { configSchema } from '../../../cli/config.ts';
import { flagValues, withConfigFlags } from '../../../cli/config-flags.ts';
import { runProcess } from '../../../cli/run-process.ts';
import { TIKV_ADAPTER } from './adapter.ts';
import { TikvGrpcServer } from './grpc-server.ts';

const role = process.argv[2] === 'pd' ? 'pd' : 'store';
const flags = withConfigFlags(new Command(role), role)
  .option('--json')
  .parse(process.argv.slice(3), { from: 'user' })
  .opts();
const config = loadConfig(configSchema, { environment: process.env, flags: flagValues(role, flags) });
const adapters = { GrpcServer: TikvGrpcServer, store: TIKV_ADAPTER };
await runProcess({ ...describeProcess(role, config), adapters }, flags);
