/** Shows the plan of a statement as a tree. */

import { useEffect, useState } from 'preact/hooks';
import type { Plan, StatementText } from '../../reports/api.ts';
import { LoginRequired, login, messageOf, postAction } from '../server.ts';
import { useObservable } from '../state.ts';
import { Failure } from './layout.tsx';
import { LoginForm } from './login-form.tsx';

interface Step {
  readonly indent: number;
  text: string;
  readonly children: Step[];
}

/** Parses the output of EXPLAIN FORMAT=TREE. A line without an arrow continues the previous step. */
function parseTree(tree: string): readonly Step[] {
  const root: Step = { indent: -1, text: '', children: [] };
  const path = [root];
  for (const line of tree.trimEnd().split('\n')) {
    const [, spaces, text = line] = /^( *)-> (.*)$/.exec(line) ?? [];
    if (spaces === undefined && path.length > 1) {
      path.at(-1)!.text += `\n${line}`;
      continue;
    }
    const step = { indent: spaces?.length ?? 0, text, children: [] };
    while (path.at(-1)!.indent >= step.indent) path.pop();
    path.at(-1)!.children.push(step);
    path.push(step);
  }
  return root.children;
}

function Steps({ steps }: { readonly steps: readonly Step[] }) {
  return (
    <ul>
      {steps.map(({ text, children }, at) => {
        const [, operation = '', detail = '', figures = ''] =
          /^(.*?)((?::| on ).*?)?((?:\s+\((?:cost|rows|actual|never).*)?)$/s.exec(text) ?? [];
        return (
          <li key={at}>
            <div class="step">
              <strong>{operation}</strong>
              {detail} <span class="quiet">{figures}</span>
            </div>
            {children.length > 0 && <Steps steps={children} />}
          </li>
        );
      })}
    </ul>
  );
}

export function PlanTree({ tree }: { readonly tree: string }) {
  return (
    <div class="plan">
      <Steps steps={parseTree(tree)} />
    </div>
  );
}

/** Asks the server for the plan, after a login if there is none. */
export function StatementPlan({
  database,
  sample,
}: {
  readonly database: string | null;
  readonly sample: StatementText;
}) {
  const { text: sql, sqlMode } = sample;
  const [outcome, setOutcome] = useState<Plan | Error>();
  const session = useObservable(login)?.session;
  useEffect(() => {
    postAction('plan', { database, sql, sqlMode }).then(setOutcome, (error: unknown) => setOutcome(error as Error));
  }, [database, sql, sqlMode, session]);
  if (outcome === undefined) return <p class="loading quiet">Loading…</p>;
  if (outcome instanceof LoginRequired)
    return <LoginForm purpose="Log in to see the plan. It needs the privileges of the statement." />;
  if (outcome instanceof Error) return <Failure>{messageOf(outcome)}</Failure>;
  return (
    <>
      <PlanTree tree={outcome.tree} />
      <p class="quiet">
        This is the plan that the statement would get now.
        {outcome.hasPlaceholders &&
          ' Made-up values stand in for its placeholders and hidden values, so the estimates may differ.'}
      </p>
    </>
  );
}
