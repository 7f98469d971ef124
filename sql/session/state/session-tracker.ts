/** Collects the changes that the next OK packet reports (CLIENT_SESSION_TRACK), as the session_track_* variables ask. */

import type { SessionStateChange } from '../../protocol/mysql/session-port.ts';
import { findVariable, variableText } from '../variables/variable-definition.ts';
import type { SessionVariables } from '../variables/variable-store.ts';

export class SessionTracker {
  readonly #variables: SessionVariables;
  #changes: SessionStateChange[] | undefined;

  constructor(variables: SessionVariables) {
    this.#variables = variables;
  }

  noteDatabase(name: string | null): void {
    if (this.#variables.getByName('session_track_schema') === 1)
      this.#recordStateChange({ kind: 'schema', name: name ?? '' });
    this.noteState();
  }

  /** Reports that the session's state has changed, which connection pools need to know. */
  noteState(): void {
    if (this.#variables.getByName('session_track_state_change') !== 1) return;
    if (this.#changes?.some(({ kind }) => kind === 'state') !== true) this.#recordStateChange({ kind: 'state' });
  }

  noteVariable(name: string): void {
    // Setting the tracking variable itself does not count as a change.
    if (name !== 'session_track_state_change') this.noteState();
    const tracked = this.#variables.getByName('session_track_system_variables') as string;
    const definition = findVariable(name);
    if (definition === undefined) return;
    if (tracked !== '*' && !tracked.split(',').some((word) => word.trim() === definition.name)) return;
    this.#recordStateChange({
      kind: 'variable',
      name: definition.name,
      value: variableText(definition, this.#variables.get(definition)),
    });
  }

  #recordStateChange(change: SessionStateChange): void {
    this.#changes ??= [];
    this.#changes.push(change);
  }

  takeChanges(): readonly SessionStateChange[] | undefined {
    const changes = this.#changes;
    this.#changes = undefined;
    return changes;
  }
}
