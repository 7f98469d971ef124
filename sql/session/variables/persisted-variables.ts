/** SET PERSIST: values kept in the store under `mshoal:variable:NAME`, applied when a server starts. */

import { type Key, keyOf, NO_TS, prefixRange } from '../../../base/index.ts';
import { canonicalInt, type Datum } from '../../../engine/index.ts';
import type { Reader, Storage } from '../../../tikv-lite/index.ts';
import { inTransaction, type TransactionWriter } from '../../metadata/metadata-transaction.ts';
import { scanAll } from '../../metadata/range-scans.ts';
import { SUCCESSORS } from './deprecated-variables.ts';
import { withLinkedGlobals } from './global-value.ts';
import { honoredPart } from './ignored-variables.ts';
import { findVariable, requireVariable, type VariableDefinition } from './variable-definition.ts';

const PREFIX = 'mshoal:variable:';

function keyFor(name: string): Key {
  return keyOf(`${PREFIX}${name}`);
}

/** Encodes a variable's value as JSON. */
export function variableText(value: Datum): string {
  return JSON.stringify(typeof value === 'bigint' ? String(value) : value);
}

export function variableOfText(definition: VariableDefinition, text: string): Datum {
  const parsed: unknown = JSON.parse(text);
  if (parsed === null) return null;
  if (definition.type === 'bool') return Number(parsed);
  if (definition.type === 'int') return canonicalInt(BigInt(String(parsed)));
  return definition.type === 'real' ? Number(parsed) : String(parsed);
}

async function readStored(reader: Reader): Promise<ReadonlyMap<string, Datum>> {
  const values = new Map<string, Datum>();
  for (const { key, value } of await scanAll(reader, prefixRange(keyOf(PREFIX)))) {
    const definition = findVariable(key.slice(PREFIX.length));
    if (definition !== undefined)
      values.set(definition.name, variableOfText(definition, Buffer.from(value).toString('utf8')));
  }
  return values;
}

/** Leaves out what earlier versions have persisted without effect, and what SET would now refuse or store elsewhere. */
function honoredValues(stored: ReadonlyMap<string, Datum>): ReadonlyMap<string, Datum> {
  return new Map(
    [...stored].flatMap(([name, given]) => {
      const value = SUCCESSORS.has(name) ? undefined : honoredPart(requireVariable(name), given);
      return value === undefined ? [] : [[name, value] as const];
    }),
  );
}

export async function readPersisted(reader: Reader): Promise<ReadonlyMap<string, Datum>> {
  return honoredValues(await readStored(reader));
}

export function persistingWriter(name: string, value: Datum): TransactionWriter {
  return (transaction) => void transaction.put(keyFor(name), Buffer.from(variableText(value), 'utf8'));
}

export class PersistedVariables {
  readonly #storage: Storage;
  #stored: ReadonlyMap<string, Datum> = new Map();
  #values: ReadonlyMap<string, Datum> = new Map();
  #readTs = NO_TS;

  constructor(storage: Storage) {
    this.#storage = storage;
  }

  async reload(): Promise<void> {
    const ts = await this.#storage.currentTs();
    const stored = await readStored(this.#storage.snapshot(ts));
    // A reload that started later may have finished first.
    if (ts > this.#readTs) [this.#stored, this.#values, this.#readTs] = [stored, honoredValues(stored), ts];
  }

  all(): ReadonlyMap<string, Datum> {
    return this.#values;
  }

  /** Returns the names of the variables whose stored value does not apply, or not completely. */
  ignoredNames(): readonly string[] {
    return [...this.#stored].filter(([name, value]) => this.#values.get(name) !== value).map(([name]) => name);
  }

  /** Returns the assignments that a starting server makes. */
  assignments(): readonly (readonly [VariableDefinition, Datum])[] {
    const all = withLinkedGlobals(this.#values).map(([name, value]) => [requireVariable(name), value] as const);
    return all.filter(([{ readOnly }]) => !readOnly);
  }

  /** RESET PERSIST of one variable, or of all. */
  async reset(name?: string): Promise<void> {
    await inTransaction(this.#storage, async (transaction) => {
      const stored = await readStored(transaction);
      // A deprecated variable is stored under its own name only by earlier versions.
      const names = name === undefined ? stored.keys() : [stored.has(name) ? name : (SUCCESSORS.get(name) ?? name)];
      for (const each of names) transaction.delete(keyFor(each));
    });
    await this.reload();
  }
}
