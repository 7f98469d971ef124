/** The global variables of a server with several threads. The first thread orders the changes, and sends them to the others. */

import type { Datum } from '../../engine/index.ts';
import type { SettingsSync } from '../coordination/settings/settings-sync.ts';
import { inTransaction } from '../metadata/metadata-transaction.ts';
import type { SharedGlobals, SharedGlobalsOptions } from '../session/cluster/shared-globals.ts';
import type { LoggedSession } from '../session/monitoring/logs/logged-session.ts';
import { withLinkedGlobals } from '../session/variables/global-value.ts';
import { variableOfText, variableText } from '../session/variables/persisted-variables.ts';
import { requireVariable } from '../session/variables/variable-definition.ts';
import type { LinkedPeers } from './linked-peers.ts';

const [SET_TOPIC, APPLY_TOPIC, ALL_TOPIC] = ['set globals', 'apply globals', 'all globals'];

/** Names, and values in the format of `variableText`. */
type Values = readonly (readonly [string, string])[];

interface Change {
  readonly values: Values;
  /** The thread that has the session which made it. */
  readonly origin: number;
  readonly number: number;
}

function textsOf(values: Iterable<readonly [string, Datum]>): Values {
  return [...values].map(([name, value]) => [name, variableText(value)]);
}

export function threadGlobals(
  options: SharedGlobalsOptions,
  peers: LinkedPeers,
  settings: Pick<SettingsSync, 'publish'>,
): SharedGlobals {
  const { storage, persisted, noteChange } = options;
  /** What the server has started with, and what was assigned since. */
  const current = new Map(textsOf(persisted));
  const authors = new Map<number, LoggedSession | undefined>();
  let changeCount = 0;
  const applyValues = (values: Values): void => {
    for (const [name, text] of values) {
      const definition = requireVariable(name);
      options.apply(definition, variableOfText(definition, text));
      current.set(name, text);
    }
  };
  const apply = ({ values, origin, number }: Change): void => {
    applyValues(values);
    noteChange(origin === peers.own ? authors.get(number) : undefined);
  };
  const applyEverywhere = async (change: Change): Promise<void> => {
    apply(change);
    await peers.askAll(APPLY_TOPIC, change);
  };
  if (peers.isFirst) {
    peers.answer(SET_TOPIC, applyEverywhere);
    peers.answer(ALL_TOPIC, () => [...current]);
  }
  return {
    join: async () => {
      if (peers.isFirst) return;
      // A change that arrives with the answer may be newer than it.
      const meanwhile: Values[] = [];
      peers.answer(APPLY_TOPIC, ({ values }: Change) => void meanwhile.push(values));
      const all = new Map([await peers.askFirst<Values>(ALL_TOPIC), ...meanwhile].flat());
      for (const name of current.keys()) if (!all.has(name)) options.apply(requireVariable(name), undefined);
      applyValues([...all].filter(([name, text]) => current.get(name) !== text));
      noteChange(undefined);
      peers.answer(APPLY_TOPIC, apply);
    },
    load: () => undefined,
    set: async (values, persist, author) => {
      if (persist !== undefined) await inTransaction(storage, persist);
      const change: Change = { values: textsOf(withLinkedGlobals(values)), origin: peers.own, number: ++changeCount };
      authors.set(change.number, author);
      await peers.askFirst(SET_TOPIC, change).finally(() => authors.delete(change.number));
      // This waits even for a thread that is busy, and makes all of them read the stored settings again.
      await settings.publish();
    },
  };
}
