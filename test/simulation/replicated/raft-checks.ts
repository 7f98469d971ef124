/**
 * Checks Raft's invariants from outside the nodes: there is one leader per term, logs agree on all applied entries, a
 * leader has every entry that was committed up to its term, and replicas at the same applied index hold the same bytes.
 */

import { defined } from '../../../base/index.ts';
import type { RegionMessage } from '../../../tikv-lite/index.ts';
import type { AppliedHistory } from '../cluster/applied-entries.ts';
import { check } from '../support/outcome.ts';
import type { Node } from './node.ts';

export class RaftChecks {
  readonly #nodes: readonly Node[];
  readonly #failed: (error: unknown) => void;
  readonly #leaders = new Map<number, number>();
  readonly #applied: AppliedHistory = { terms: [], committedIn: [] };

  constructor(nodes: readonly Node[], failed: (error: unknown) => void) {
    this.#nodes = nodes;
    this.#failed = failed;
  }

  sent({ message, from }: RegionMessage): void {
    const { peerId: fromPeer, storeId: fromStore } = from;
    if (message === undefined) return;
    if (message.type !== 'MsgApp' && message.type !== 'MsgHeartbeat') return;
    try {
      const known = this.#leaders.get(message.term);
      check(
        known === undefined || known === fromPeer,
        () => `term ${message.term} has two leaders: ${known}, ${fromPeer}`,
      );
      this.#leaders.set(message.term, fromPeer);
      if (known === undefined) this.#checkCompleteness(fromStore, message.term);
    } catch (error) {
      this.#failed(error);
    }
  }

  /** Checks the current state, so it should be called often. Throws CheckFailed. */
  look(): void {
    const contents = new Map<number, { readonly node: Node; readonly text: string }>();
    for (const node of this.#nodes) {
      const index = node.settledIndex;
      if (index === undefined) continue;
      this.#checkApplied(node, index);
      const other = contents.get(index);
      const text = node.contents();
      check(
        other === undefined || other.text === text,
        () => `stores ${other?.node.storeId} and ${node.storeId} differ at applied index ${index}`,
      );
      contents.set(index, { node, text });
    }
  }

  #checkApplied(node: Node, index: number): void {
    const { terms, committedIn } = this.#applied;
    const nodeTerm = defined(node.term, 'a node with an applied index runs');
    for (let at = index; at > 0; at--) {
      const term = node.termAt(at);
      if (term === undefined) break;
      const known = terms[at];
      check(known === undefined || known === term, () => `entry ${at} was applied in term ${known} and in ${term}`);
      terms[at] = term;
      committedIn[at] = Math.min(committedIn[at] ?? nodeTerm, nodeTerm);
    }
  }

  #checkCompleteness(storeId: number, term: number): void {
    const leader = this.#nodes.find((node) => node.storeId === storeId);
    const { terms, committedIn } = this.#applied;
    for (const [index, applied] of terms.entries()) {
      // Delayed votes can elect a leader after a later term has committed entries.
      if (applied === undefined || (committedIn[index] ?? 0) > term) continue;
      const own = leader?.termAt(index);
      check(
        own === applied,
        () => `the leader of term ${term} has entry ${index} of term ${own}, applied was ${applied}`,
      );
    }
  }
}
