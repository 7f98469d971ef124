/**
 * Values of system variables: one array of globals per server, copied into each session when it opens, as MySQL does.
 */

import type { Datum } from '../../../engine/index.ts';
import { findVariable, requireVariable, type VariableDefinition, variableDefinitions } from './variable-definition.ts';

/** Reads a variable that is computed rather than stored (timestamp, server uptime, TLS state …). */
export type ComputedVariable = () => Datum;

/** Values by the index of their variable. */
export type VariableValues = ReadonlyMap<number, Datum>;

const DEFAULTS: readonly Datum[] = variableDefinitions.map((definition) => definition.default);

function differences(values: readonly Datum[], base: readonly Datum[]): Map<number, Datum> {
  const found = new Map<number, Datum>();
  for (let index = 0; index < values.length; index++)
    if (values[index] !== base[index]) found.set(index, values[index] ?? null);
  return found;
}

export class GlobalVariables {
  /** Increases whenever a value changes. */
  generation = 0;
  readonly #values: Datum[] = [...DEFAULTS];
  readonly #fixedValues: ReadonlyMap<string, Datum>;
  /** By index; most are absent. */
  readonly #computed: ComputedVariable[] = [];

  /** `fixed`: values of this server (version, port, server_uuid, hostname …) that replace the defaults. */
  constructor(fixed: ReadonlyMap<string, Datum>, computed: ReadonlyMap<string, ComputedVariable> = new Map()) {
    this.#fixedValues = fixed;
    for (const [name, read] of computed) this.#computed[findVariable(name)?.index ?? -1] = read;
    for (const [name, value] of fixed) {
      const definition = findVariable(name);
      if (definition !== undefined) this.#values[definition.index] = value;
    }
  }

  number(name: string): number {
    return Number(this.get(requireVariable(name)));
  }

  /** Returns '' for NULL. */
  text(name: string): string {
    return String(this.get(requireVariable(name)) ?? '');
  }

  get(definition: VariableDefinition): Datum {
    const computed = this.#computed[definition.index];
    return computed === undefined ? (this.#values[definition.index] ?? null) : computed();
  }

  set(definition: VariableDefinition, value: Datum): void {
    if (this.#values[definition.index] !== value) this.generation++;
    this.#values[definition.index] = value;
  }

  /** What SET GLOBAL x = DEFAULT means. */
  defaultOf(definition: VariableDefinition): Datum {
    return this.#fixedValues.get(definition.name) ?? definition.default;
  }

  copy(): Datum[] {
    return [...this.#values];
  }

  /** Returns the current values, including the computed ones. */
  current(): Datum[] {
    const values = this.copy();
    this.#computed.forEach((read, index) => {
      values[index] = read();
    });
    return values;
  }
}

export class SessionVariables {
  /** Increases whenever a stored value may have changed. */
  generation = 0;
  readonly #globals: GlobalVariables;
  #values: Datum[];
  /** By index; most are absent. */
  readonly #computed = new Array<ComputedVariable>(DEFAULTS.length);

  constructor(globals: GlobalVariables, computed: ReadonlyMap<string, ComputedVariable>) {
    this.#globals = globals;
    this.#values = globals.copy();
    for (const [name, read] of computed) this.#computed[requireVariable(name).index] = read;
  }

  /** The stored values, by the index of their variable. */
  get values(): readonly Datum[] {
    return this.#values;
  }

  /** Restores the values of a new connection. */
  reset(): void {
    this.#values = this.#globals.copy();
    this.generation++;
  }

  /** Returns the session value, or the global value for a variable without session scope. */
  get(definition: VariableDefinition): Datum {
    const computed = this.#computed[definition.index];
    if (computed !== undefined) return computed();
    return definition.hasSession ? (this.#values[definition.index] ?? null) : this.#globals.get(definition);
  }

  /** Returns the global values that differ from the defaults, and the session's values that differ from the global ones. */
  changes(): { readonly globals: VariableValues; readonly variables: VariableValues } {
    const [globals, own] = [this.#globals.current(), [...this.#values]];
    this.#computed.forEach((read, index) => {
      own[index] = read();
    });
    return { globals: differences(globals, DEFAULTS), variables: differences(own, globals) };
  }

  getByName(name: string): Datum {
    return this.get(requireVariable(name));
  }

  set(definition: VariableDefinition, value: Datum): void {
    if (this.#values[definition.index] !== value) this.generation++;
    this.#values[definition.index] = value;
  }

  setByName(name: string, value: Datum): void {
    const definition = findVariable(name);
    if (definition !== undefined) this.set(definition, value);
  }
}
