/**
 * The global variables of a cluster. They are one KV record, which gateways load under their lease (`leased-settings.ts`).
 *
 * Values that are not persisted last only as long as some gateway runs. A starting gateway that gets no sign of life
 * from the others therefore begins a new generation of the record, from the persisted values. A gateway that was only
 * paused or cut off meanwhile brings the values of its generation back.
 */

import { keyOf, reportIfBug, type Timers, withTimeout } from '../../../base/index.ts';
import type { Datum } from '../../../engine/index.ts';
import type { Reader, Transaction } from '../../../tikv-lite/index.ts';
import type { ClusterCoordination } from '../../coordination/cluster-coordination.ts';
import { type GatewayRecord, readSchemaRecords } from '../../coordination/membership/gateway-records.ts';
import { encodeRecord, readRecord } from '../../metadata/json-records.ts';
import { inTransaction, type TransactionWriter } from '../../metadata/metadata-transaction.ts';
import type { LoggedSession } from '../monitoring/logs/logged-session.ts';
import { isLocalVariable, withLinkedGlobals } from '../variables/global-value.ts';
import { readPersisted, variableOfText, variableText } from '../variables/persisted-variables.ts';
import { findVariable, requireVariable } from '../variables/variable-definition.ts';
import type { SharedGlobals, SharedGlobalsOptions } from './shared-globals.ts';

const GLOBALS_KEY = keyOf('mshoal:globals');
const RPC_TIMEOUT_MS = 3000;
/** During a rolling upgrade, a starting gateway waits so long for the values of the others. */
const STARTUP_RPC_TIMEOUT_MS = 1000;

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
  readonly timers: Timers;
  readonly cluster: ClusterCoordination;
}

export class ClusterGlobals implements SharedGlobals {
  readonly #options: ClusterGlobalsOptions;
  #applied: Values;
  /** The generation and the settings version at the last load. */
  #generation: number | undefined;
  #version: number | undefined;
  /** The values that were set during a rolling upgrade, when gateways send them to each other instead of storing them. */
  #unstored: Values = {};
  /** The running SET GLOBAL statements of this gateway, whose sessions the audit log names. */
  readonly #authors = new Map<Values, LoggedSession | undefined>();

  constructor(options: ClusterGlobalsOptions) {
    this.#options = options;
    this.#applied = sharedValues(options.persisted);
    const { rpc } = options.cluster;
    rpc.setHandlerForKind('globals', () => Object.entries(this.#unstored));
    rpc.setHandlerForKind('set-global', (body) => {
      const { name, value } = body as { readonly name: string; readonly value: string };
      this.#applyUnstored(valuesOfTexts([[name, value]]));
      return true;
    });
  }

  async join(): Promise<void> {
    const { storage, cluster } = this.#options;
    const reader = storage.snapshot(await storage.currentTs());
    const record = await readRecord<GlobalsRecord>(reader, GLOBALS_KEY);
    if (record === undefined) return this.#fetchUnstored();
    if (areEqual(effectiveValues(record), await startupValues(reader))) return;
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
    if (version === this.#version || !cluster.features.has('stored-globals')) return;
    const read = async (): Promise<GlobalsRecord | undefined> =>
      readRecord(storage.snapshot(await storage.currentTs()), GLOBALS_KEY);
    const withSurviving = (old: GlobalsRecord): GlobalsRecord => {
      const surviving = this.#generation === old.generation - 1 ? old.previous : this.#unstored;
      return { ...old, assigned: { ...surviving, ...old.assigned } };
    };
    let record = await read();
    if (record === undefined || !areEqual(withSurviving(record).assigned, record.assigned)) {
      await cluster.settings.announce(editRecord(withSurviving));
      record = (await read()) ?? NO_GLOBALS;
    }
    this.#apply(effectiveValues(record));
    this.#unstored = {};
    this.#generation = record.generation;
    this.#version = version;
  }

  async set(
    values: readonly (readonly [string, Datum])[],
    persist?: TransactionWriter,
    author?: LoggedSession,
  ): Promise<void> {
    const assigned = sharedValues(values);
    this.#authors.set(assigned, author);
    await this.#share(assigned, persist).finally(() => this.#authors.delete(assigned));
    for (const [name, value] of values) if (isLocalVariable(name)) this.#options.apply(requireVariable(name), value);
    this.#options.noteChange(author);
  }

  async #share(assigned: Values, persist: TransactionWriter | undefined): Promise<void> {
    const { storage, cluster } = this.#options;
    if (cluster.features.has('stored-globals') || (await cluster.features.isActive('stored-globals'))) {
      return cluster.settings.publish(
        editRecord(async (old, transaction) => {
          await persist?.(transaction);
          return { ...old, assigned: { ...old.assigned, ...assigned } };
        }),
      );
    }
    if (persist !== undefined) await inTransaction(storage, persist);
    this.#applyUnstored(assigned);
    for (const [name, value] of Object.entries(assigned))
      await Promise.all(await this.#sendToOthers({ kind: 'set-global', name, value }));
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

  #applyUnstored(values: Values): void {
    this.#unstored = { ...this.#unstored, ...values };
    this.#version = undefined;
    this.#apply({ ...this.#applied, ...values });
  }

  /** Takes the values of the first gateway that responds. Those that were set in the meantime are newer. */
  async #fetchUnstored(): Promise<void> {
    const responses = (await this.#sendToOthers({ kind: 'globals' })).map(async (response) => {
      const list = await response;
      if (!Array.isArray(list)) throw new Error('the gateway did not return its global variables');
      return valuesOfTexts(list);
    });
    const taken = Promise.any(responses).then(
      (values) => this.#applyUnstored({ ...values, ...this.#unstored }),
      reportIfBug,
    );
    await withTimeout(this.#options.timers, STARTUP_RPC_TIMEOUT_MS, taken);
  }

  async #sendToOthers(request: object): Promise<readonly Promise<unknown>[]> {
    const { cluster } = this.#options;
    return (await cluster.membership.gateways())
      .filter(({ gatewayId, hasClients }) => gatewayId !== cluster.membership.gatewayId && hasClients !== false)
      .map(({ gatewayId }) => cluster.rpc.sendRequest(gatewayId, request, RPC_TIMEOUT_MS));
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

function valuesOfTexts(texts: readonly (readonly [name: string, text: string])[]): Values {
  return sharedValues(
    texts.flatMap(([name, text]) => {
      const definition = findVariable(name);
      return definition === undefined ? [] : [[name, variableOfText(definition, text)] as const];
    }),
  );
}

function areEqual(left: Values, right: Values): boolean {
  return Object.keys({ ...left, ...right }).every((name) => left[name] === right[name]);
}
