/**
 * The global variables of a cluster. They are one KV record, which gateways load under their lease (`leased-settings.ts`).
 *
 * Values that are not persisted last only as long as some gateway runs. A starting gateway that gets no sign of life
 * from the others therefore begins a new generation of the record, from the persisted values. A gateway that was only
 * paused or cut off meanwhile brings the values of its generation back.
 */

import { keyOf } from '../../../base/index.ts';
import type { Datum } from '../../../engine/index.ts';
import type { Reader, Transaction } from '../../../tikv-lite/index.ts';
import type { ClusterCoordination } from '../../coordination/cluster-coordination.ts';
import { type GatewayRecord, readSchemaRecords } from '../../coordination/membership/gateway-records.ts';
import { encodeRecord, readRecord } from '../../metadata/json-records.ts';
import type { TransactionWriter } from '../../metadata/metadata-transaction.ts';
import type { LoggedSession } from '../monitoring/logs/logged-session.ts';
import { isLocalVariable, withLinkedGlobals } from '../variables/global-value.ts';
import { readPersisted, variableOfText, variableText } from '../variables/persisted-variables.ts';
import { findVariable, requireVariable } from '../variables/variable-definition.ts';
import type { SharedGlobals, SharedGlobalsOptions } from './shared-globals.ts';

const GLOBALS_KEY = keyOf('mshoal:globals');

type NamedValues = readonly (readonly [string, Datum])[];

/** By name, in the format of `variableText`. */
type Values = Readonly<Record<string, string>>;

interface GlobalsRecord {
  readonly generation: number;
  /** The persisted values as of the latest start of a gateway. */
  readonly startup: Values;
  /** The values of SET GLOBAL and SET PERSIST, which take precedence. */
  readonly assigned: Values;
  /** `assigned` of the previous generation. */
  readonly previous: Values;
}

const NO_GLOBALS: GlobalsRecord = { generation: 0, startup: {}, assigned: {}, previous: {} };

export interface ClusterGlobalsOptions extends SharedGlobalsOptions {
  readonly cluster: ClusterCoordination;
}

export class ClusterGlobals implements SharedGlobals {
  readonly #options: ClusterGlobalsOptions;
  #applied: Values;
  /** The generation and the settings version at the last load. */
  #generation: number | undefined;
  #version: number | undefined;
  /** The running SET GLOBAL statements of this gateway, whose sessions the audit log names. */
  readonly #authors = new Map<Values, LoggedSession | undefined>();

  constructor(options: ClusterGlobalsOptions) {
    this.#options = options;
    this.#applied = sharedValues(options.persisted);
  }

  async join(): Promise<void> {
    const { storage, cluster } = this.#options;
    const reader = storage.snapshot(await storage.currentTs());
    const record = await readRecord<GlobalsRecord>(reader, GLOBALS_KEY);
    if (record === undefined || areEqual(effectiveValues(record), await startupValues(reader))) return;
    const probe = await cluster.settings.announce();
    const responds = ({ settingsVersion = 0 }: GatewayRecord): boolean => settingsVersion >= probe;
    await cluster.membership.waitForOtherGateways(
      (gateway, { gateways }) => !hasStarted(gateway) || [...gateways.values()].some(responds),
      Number.POSITIVE_INFINITY,
    );
    await cluster.settings.announce(
      editRecord(async (old, transaction) => {
        const startup = await startupValues(transaction);
        const { gateways } = await readSchemaRecords(transaction);
        if ([...gateways.values()].some(hasStarted) || areEqual(old.assigned, {})) return { ...old, startup };
        return { generation: old.generation + 1, startup, assigned: {}, previous: old.assigned };
      }),
    );
  }

  async load(version: number): Promise<void> {
    const { storage, cluster } = this.#options;
    if (version === this.#version) return;
    const read = async (): Promise<GlobalsRecord | undefined> =>
      readRecord(storage.snapshot(await storage.currentTs()), GLOBALS_KEY);
    const withSurviving = (old: GlobalsRecord): GlobalsRecord => {
      const surviving = this.#generation === old.generation - 1 ? old.previous : {};
      return { ...old, assigned: { ...surviving, ...old.assigned } };
    };
    let record = await read();
    if (record === undefined || !areEqual(withSurviving(record).assigned, record.assigned)) {
      await cluster.settings.announce(editRecord(withSurviving));
      record = (await read()) ?? NO_GLOBALS;
    }
    this.#apply(effectiveValues(record));
    this.#generation = record.generation;
    this.#version = version;
  }

  async set(values: NamedValues, persist?: TransactionWriter, author?: LoggedSession): Promise<void> {
    const assigned = sharedValues(values);
    this.#authors.set(assigned, author);
    await this.#share(assigned, persist).finally(() => this.#authors.delete(assigned));
    for (const [name, value] of values) if (isLocalVariable(name)) this.#options.apply(requireVariable(name), value);
    this.#options.noteChange(author);
  }

  #share(assigned: Values, persist: TransactionWriter | undefined): Promise<void> {
    return this.#options.cluster.settings.publish(
      editRecord(async (old, transaction) => {
        await persist?.(transaction);
        return { ...old, assigned: { ...old.assigned, ...assigned } };
      }),
    );
  }

  #apply(values: Values): void {
    for (const name of Object.keys({ ...this.#applied, ...values })) {
      const [definition, text] = [findVariable(name), values[name]];
      if (definition === undefined || text === this.#applied[name]) continue;
      const [, author] = [...this.#authors].find(([assigned]) => name in assigned && assigned[name] === text) ?? [];
      this.#options.apply(definition, text === undefined ? undefined : variableOfText(definition, text));
      this.#options.noteChange(author);
    }
    this.#applied = values;
  }
}

function hasStarted({ settingsVersion }: GatewayRecord): boolean {
  return settingsVersion !== undefined;
}

function editRecord(
  edit: (old: GlobalsRecord, transaction: Transaction) => GlobalsRecord | Promise<GlobalsRecord>,
): TransactionWriter {
  return async (transaction) => {
    const stored = await readRecord<GlobalsRecord>(transaction, GLOBALS_KEY);
    const old = stored ?? { ...NO_GLOBALS, startup: await startupValues(transaction) };
    transaction.put(GLOBALS_KEY, encodeRecord(await edit(old, transaction)));
  };
}

async function startupValues(reader: Reader): Promise<Values> {
  return sharedValues(await readPersisted(reader));
}

function effectiveValues({ startup, assigned }: GlobalsRecord): Values {
  return { ...startup, ...assigned };
}

/** Returns the values that all gateways have in common, with those that they imply. */
function sharedValues(values: Iterable<readonly [string, Datum]>): Values {
  const shared = [...values].filter(([name]) => !isLocalVariable(name) && findVariable(name)?.readOnly === false);
  return Object.fromEntries(withLinkedGlobals(shared).map(([name, value]) => [name, variableText(value)]));
}

function areEqual(left: Values, right: Values): boolean {
  return Object.keys({ ...left, ...right }).every((name) => left[name] === right[name]);
}
