/**
 * Plan scripts are golden files that show how each optimizer rule changes a query's plan. Records are separated by
 * empty lines and start with a keyword:
 * - `tables` runs the DDL that follows.
 * - `rows` sets table sizes (`t 1000`).
 * - `plan` has a query, `----`, and its plan after binding, after each rule that changed it, and as executed, with the
 *   estimated rows of each node.
 */

import { realEnv, runToCompletion } from '../../../base/index.ts';
import { fieldTypes, findCollation, type TypedValue } from '../../../engine/index.ts';
import { parse } from '../../../parser/index.ts';
import type { PlanEnvironment } from '../../../sql/planning/binder/bind-context.ts';
import { prepareQuery } from '../../../sql/planning/binder/prepare-query.ts';
import { Catalog } from '../../../sql/schema/catalog/catalog.ts';
import { DefaultEstimates } from '../../../sql/schema/statistics/default-estimates.ts';
import type { Storage } from '../../../tikv-lite/index.ts';
import { SqlHarness } from '../support/sql-harness.ts';
import { openTestStorage } from '../support/test-storage.ts';
import { logicalLines, physicalLines } from './plan-text.ts';

const DATABASE = 'db';

/** The script with the plans that there are now. */
export async function runPlanScript(text: string): Promise<string> {
  const storage = await openTestStorage();
  const sql = await SqlHarness.open(storage);
  const rows = new Map<string, number>();
  try {
    await sql.query(`CREATE DATABASE ${DATABASE}`);
    await sql.query(`USE ${DATABASE}`);
    const blocks: string[] = [];
    for (const block of text.trimEnd().split(/\n\n+/)) {
      const lines = block.split('\n');
      const head = lines.findIndex((line) => !line.startsWith('#'));
      const end = lines.indexOf('----');
      const body = lines.slice(head + 1, end < 0 ? undefined : end);
      switch (lines[head]) {
        case 'tables':
          for (const definition of body.join('\n').split(';'))
            if (definition.trim() !== '') await sql.query(definition);
          break;
        case 'rows':
          for (const line of body) rows.set(line.split(' ')[0] ?? '', Number(line.split(' ')[1]));
          break;
        case 'plan':
          lines.splice(
            head + 1 + body.length,
            lines.length,
            '----',
            ...(await planLines(sql, storage, rows, body.join('\n'))),
          );
          break;
        case undefined:
          break;
        default:
          throw new Error(`unknown record: ${lines[head]}`);
      }
      blocks.push(lines.join('\n'));
    }
    return `${blocks.join('\n\n')}\n`;
  } finally {
    await sql.close();
  }
}

async function planLines(
  sql: SqlHarness,
  storage: Storage,
  rows: ReadonlyMap<string, number>,
  query: string,
): Promise<readonly string[]> {
  const catalog = await Catalog.open(storage, { clock: realEnv.clock, timers: realEnv.timers });
  const statement = parse(query);
  if (statement.kind !== 'query') throw new Error(`no query: ${query}`);
  const lines: string[] = [];
  let before = '';
  const environment: PlanEnvironment = {
    catalog: catalog.snapshot(),
    currentDatabase: DATABASE,
    sqlMode: sql.session.session.state.sqlMode,
    collationConnection: findCollation('utf8mb4_0900_ai_ci')!,
    variable,
    userVariable: () => ({ value: null, type: fieldTypes.null() }),
    parameterTypes: [],
    countFoundRows: false,
    needs: [],
    figures: ({ name }) => new DefaultEstimates(rows.get(name) ?? 1000),
    trace: (rule, plan) => {
      const text = logicalLines(plan, 1).join('\n');
      if (text !== before || rule === 'bound') lines.push(`${rule}:`, text);
      before = text;
    },
  };
  const { plan, initial } = runToCompletion(prepareQuery(statement, environment));
  await catalog.close();
  const physical = [...initial.map((subquery) => subquery.plan), plan].flatMap((part) => physicalLines(part, 1));
  return [...lines, 'executed:', ...physical];
}

function variable(_scope: 'session' | 'global' | undefined, name: string): TypedValue {
  const value = { div_precision_increment: 4, group_concat_max_len: 1024, shoal_verify_plans: 1 }[name] ?? 0;
  return { value, type: fieldTypes.bigint() };
}
