/**
 * The state machine of online schema changes (F1; Rae et al., VLDB 2013). Before each step, every gateway must have
 * loaded the latest schema and ended its transactions that write under an older one. At most two adjacent schema
 * versions are therefore in use. A new index passes through the delete-only state first, so no gateway inserts entries
 * while another is still unaware of the index.
 */

import type { SchemaState } from '../../../engine/index.ts';

export interface JobPosition {
  /**
   * An 'index' is backfilled in place. A 'copy' fills a shadow table from the original and from the change log that
   * writers maintain.
   */
  readonly kind: 'index' | 'copy';
  /** The state of the new index, or of the copy's change log. It is 'none' before the first step. */
  readonly state: SchemaState;
  readonly isFilled: boolean;
  /** The job was cancelled or has failed. */
  readonly isGivenUp: boolean;
}

export type JobStep =
  /** Commit one schema change, then wait until no transaction writes under an older version. */
  | { readonly kind: 'enter'; readonly state: SchemaState }
  | { readonly kind: 'fill' }
  /** The final schema change, which makes the index or copy public. */
  | { readonly kind: 'publish' }
  /** Roll the job back completely. */
  | { readonly kind: 'take-back' }
  | { readonly kind: 'end' };

export function nextStep({ kind, state, isFilled, isGivenUp }: JobPosition): JobStep {
  // A public change can no longer be cancelled.
  if (state === 'public') return { kind: 'end' };
  if (isGivenUp) return { kind: state === 'none' ? 'end' : 'take-back' };
  if (isFilled) return { kind: 'publish' };
  switch (state) {
    case 'none':
      // The change log needs no delete-only state: a writer that does not maintain it yet is harmless until the copy
      // starts.
      return { kind: 'enter', state: kind === 'index' ? 'delete-only' : 'write-only' };
    case 'delete-only':
      return { kind: 'enter', state: 'write-only' };
    default:
      return { kind: 'fill' };
  }
}
