/** Parses CREATE, ALTER and DROP PLACEMENT POLICY. */

import type { PlacementOption, PlacementPolicyStatement } from './ast-utility.ts';
import { PLACEMENT_COUNTS, PLACEMENT_TEXTS } from './placement-names.ts';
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
    const options = action === 'drop' ? [] : this.#options();
    return { kind: 'placement-policy', action, orReplace, isConditional, policy, options, start, end: this.end };
  }

  /** Parses one or more options, with or without commas between them. */
  #options(): PlacementOption[] {
    const options: PlacementOption[] = [];
    do options.push(this.#option());
    while (this.accept(',') || this.isIdentifier());
    return options;
  }

  #option(): PlacementOption {
    const word = this.isIdentifier() ? this.tokenText.toUpperCase() : '';
    const text = PLACEMENT_TEXTS.find((name) => name === word);
    const count = PLACEMENT_COUNTS.find((name) => name === word);
    if (text === undefined && count === undefined) throw this.unexpected();
    this.index++;
    this.accept('=');
    return count === undefined
      ? { name: text as never, value: this.stringText() }
      : { name: count, value: this.integer() };
  }
}
