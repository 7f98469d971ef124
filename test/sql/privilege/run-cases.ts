/**
 * Runs a case's statement with no privileges, with all but one of the required ones, and with exactly the required
 * ones.
 */

import { type CaseFixture, outcome } from './case-fixture.ts';
import type { StatementCase } from './statement-cases.ts';

async function attempt(fixture: CaseFixture, each: StatementCase, needs: readonly string[]): Promise<string> {
  await fixture.prepare(each, needs);
  const user = await fixture.connect('u');
  try {
    for (const text of each.first ?? []) await user.query(text);
    const result = await outcome(() => user.query(each.sql));
    fixture.ended(each, result);
    return result;
  } finally {
    user.destroy();
  }
}

/** Returns what differs from the case; nothing when all is well. */
export async function runCase(fixture: CaseFixture, each: StatementCase): Promise<readonly string[]> {
  if (each.onlyHere === true && fixture.server.isMysql) return [];
  const error = fixture.ownError(each);
  const problems: string[] = [];
  const allowed = (result: string): boolean => (error === undefined ? result === 'ok' : result.startsWith(`${error} `));
  if (each.refusal !== undefined) {
    const without = await attempt(fixture, each, []);
    if (without !== each.refusal) problems.push(`without a privilege: ${without}\n  instead of: ${each.refusal}`);
  }
  for (const need of each.needs.length > 1 ? each.needs : []) {
    const others = each.needs.filter((other) => other !== need);
    if (allowed(await attempt(fixture, each, others))) problems.push(`passes without ${need}`);
  }
  const result = await attempt(fixture, each, each.needs);
  if (!allowed(result)) problems.push(`with ${each.needs.join(', ') || 'nothing'}: ${result}`);
  return problems;
}
