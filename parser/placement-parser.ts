/** Parses CREATE, ALTER and DROP PLACEMENT POLICY. */

import type { PlacementOption, PlacementPolicyStatement } from './ast-utility.ts';
import { PLACEMENT_STRING_OPTIONS, REPLICA_COUNT_OPTIONS } from './placement-names.ts';
import { TransactionParser } from './transaction-parser.ts';

export abstract class PlacementParser extends TransactionParser {
  protected get isPlacement(): boolean {
    if (!this.isAny('CREATE', 'ALTER', 'DROP')) return false;
    return this.peekIs(1, 'PLACEMENT') || (this.peekIs(1, 'OR') && this.peekIs(3, 'PLACEMENT'));
  }

  protected placementStatement(): PlacementPolicyStatement {
    const { start } = this;
    const action = this.expectKeyword('CREATE', 'ALTER', 'DROP');
    const orReplace = action === 'create' && this.acceptAll('OR', 'REPLACE');
    this.expect('PLACEMENT', 'POLICY');
    const isConditional = action === 'create' ? this.ifNotExists() : this.ifExists();
    const policy = this.identifier();
    const options = action === 'drop' ? [] : this.#parseOptions();
    return { kind: 'placement-policy', action, orReplace, isConditional, policy, options, start, end: this.end };
  }

  /** Parses one or more options, with or without commas between them. */
  #parseOptions(): PlacementOption[] {
    const options: PlacementOption[] = [];
    do options.push(this.#parseOption());
    while (this.accept(',') || this.isIdentifier());
    return options;
  }

  #parseOption(): PlacementOption {
    const word = this.isIdentifier() ? this.tokenText.toUpperCase() : '';
    const text = PLACEMENT_STRING_OPTIONS.find((name) => name === word);
    const count = REPLICA_COUNT_OPTIONS.find((name) => name === word);
    if (text === undefined && count === undefined) throw this.unexpected();
    this.index++;
    this.accept('=');
    return count === undefined
      ? { name: text as never, value: this.stringText() }
      : { name: count, value: this.integer() };
  }
}
