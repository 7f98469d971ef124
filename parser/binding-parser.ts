/**
 * Parses TiDB's statements about plan bindings. The statements inside them stay text, because the first one can only be
 * parsed once its end is known: USING may also continue a join or a DELETE.
 */

import type { BindingStatement } from './ast-utility.ts';
import { ResourceParser } from './resource-parser.ts';

export const BINDABLE_FIRST_TOKENS = ['SELECT', 'WITH', '(', 'INSERT', 'REPLACE', 'UPDATE', 'DELETE'] as const;

export abstract class BindingParser extends ResourceParser {
  /** Parses the rest of CREATE BINDING or DROP BINDING. Returns undefined for any other statement. */
  protected binding(start: number, action: 'create' | 'drop'): BindingStatement | undefined {
    const at = this.isAny('GLOBAL', 'SESSION') ? 1 : 0;
    if (!this.peekIs(at, 'BINDING') || this.peekIs(at + 1, 'FROM')) return undefined;
    const scope = this.is('GLOBAL') ? 'global' : 'session';
    this.index += at + 1;
    if (action === 'drop')
      return { kind: 'binding', action, scope, target: this.#parseDigestOrStatement(), start, end: this.end };
    const original = this.accept('FOR') ? this.#parseStatementText() : undefined;
    this.expect('USING');
    const hinted = this.#parseStatementText();
    return { kind: 'binding', action, scope, original: original ?? hinted, hinted, start, end: this.end };
  }

  /** Parses SET BINDING ENABLED or DISABLED. Returns undefined for any other SET. */
  protected setBinding(): BindingStatement | undefined {
    const { start } = this;
    const status = this.peekIs(1, 'BINDING') ? this.wordAt(2) : undefined;
    if (status !== 'ENABLED' && status !== 'DISABLED') return undefined;
    this.index += 3;
    const action = status === 'ENABLED' ? 'enable' : 'disable';
    return { kind: 'binding', action, scope: 'global', target: this.#parseDigestOrStatement(), start, end: this.end };
  }

  #parseDigestOrStatement(): { readonly digest: string } | { readonly text: string } {
    this.expect('FOR');
    if (this.is('SQL') && this.wordAt(1) === 'DIGEST') {
      this.index += 2;
      return { digest: this.stringText() };
    }
    const text = this.#parseStatementText();
    // A statement has only one binding, so the hinted statement adds nothing.
    if (this.accept('USING')) this.#parseStatementText();
    return { text };
  }

  /** Reads up to the end, or up to a USING after which the statement begins again. */
  #parseStatementText(): string {
    const { start } = this;
    const first = this.expectOneOf(...BINDABLE_FIRST_TOKENS);
    const startsAgain = (): boolean =>
      this.is('USING') && this.peekIs(1, first) && (first !== '(' || this.isQueryAt(this.index + 1));
    while (!this.atEnd && !startsAgain()) this.index++;
    return this.text(start, this.end);
  }
}
