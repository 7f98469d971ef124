/**
 * Caches the resolved placement rules. They are rebuilt only when the rule groups or the scheduling configuration
 * change.
 */

import type { ScheduleConfig } from '../schedule/config.ts';
import { defaultRule, type RuleGroups } from '../schedule/rules/placement-rule.ts';
import { RuleBook } from '../schedule/rules/rule-book.ts';

export class RuleView {
  #last: { readonly groups: RuleGroups; readonly config: ScheduleConfig; readonly book: RuleBook } | undefined;

  of(groups: RuleGroups, config: ScheduleConfig): RuleBook {
    if (this.#last?.groups !== groups || this.#last.config !== config) {
      this.#last = { groups, config, book: new RuleBook(groups, defaultRule(config)) };
    }
    return this.#last.book;
  }
}
