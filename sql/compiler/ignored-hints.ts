/** Reports optimizer hints that Shoal ignores although they affect more than the plan in MySQL. */

import type { Hint, Statement } from '../../parser/index.ts';
import { leadingSelect } from '../planning/binder/prepare-query.ts';
import { mayChooseGroup } from '../session/resource-groups/resource-group.ts';
import { type IgnoredFeature, warnOfIgnored } from '../statement/compatibility.ts';
import type { PlanCheck } from '../statement/statement-context.ts';

const RESOURCE_GROUP_HINT_DENIED: IgnoredFeature = {
  what: 'RESOURCE_GROUP hint',
  instead: 'it needs the RESOURCE_GROUP_ADMIN or RESOURCE_GROUP_USER privilege',
};

/** Returns the check that reports such hints of a statement, if it has any. */
export function ignoredHintsCheck(statement: Statement): PlanCheck | undefined {
  if (!hintsOf(statement).some(({ name }) => name === 'RESOURCE_GROUP')) return undefined;
  return (context) => {
    if (!mayChooseGroup(context.access)) warnOfIgnored(context, RESOURCE_GROUP_HINT_DENIED);
  };
}

/** These hints count only in the outermost query block. */
function hintsOf(statement: Statement): readonly Hint[] {
  if (statement.kind === 'query') return leadingSelect(statement.body)?.hints ?? [];
  return 'hints' in statement ? statement.hints : [];
}
