/** The SQL console: an editor, the results of its statements, and the schema browser. */

import { useRef, useState } from 'preact/hooks';
import type { QueryOutcome, ResultSet } from '../../reports/api.ts';
import { count, duration, plural } from '../format.ts';
import { Badge, Card, Empty, Failure, ViewHead } from '../parts/layout.tsx';
import { LoginForm } from '../parts/login-form.tsx';
import { PlanTree } from '../parts/plan.tsx';
import { SchemaBrowser } from '../parts/schema-browser.tsx';
import { LoginRequired, login, messageOf, postAction } from '../server.ts';
import { consoleDraft, useObservable } from '../state.ts';

const CHANGES_SCHEMA = /\b(create|drop|alter|rename|flashback|restore)\b/i;

function Result({ result: { columns, rows, affectedRows, warnings, isTruncated } }: { readonly result: ResultSet }) {
  const warned = warnings === 0 ? '' : `, ${plural(warnings, 'warning')}`;
  if (columns.length === 0) return <p class="quiet">{`OK, ${plural(affectedRows, 'row')} affected${warned}`}</p>;
  const tree = columns.length === 1 && columns[0]?.name === 'EXPLAIN' ? rows[0]?.[0] : undefined;
  if (tree?.startsWith('-> ') === true) return <PlanTree tree={tree} />;
  const kinds = columns.map(({ isNumber }) => (isNumber ? 'number' : undefined));
  return (
    <>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: The keyboard can scroll only what can have the focus. */}
      <section class="result" tabIndex={0} aria-label="Rows">
        <table>
          <thead>
            <tr>
              {columns.map(({ name }, at) => (
                <th key={at} scope="col" class={kinds[at]}>
                  {name}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {rows.map((row, number) => (
              <tr key={number}>
                {row.map((value, at) => (
                  <td key={at} class={kinds[at]}>
                    {value ?? <i class="quiet">NULL</i>}
                  </td>
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      </section>
      <p class={isTruncated ? 'notice' : 'quiet'}>
        {isTruncated
          ? `The result is too large. Only its first ${count(rows.length)} rows are shown`
          : plural(rows.length, 'row')}
        {warned}
      </p>
    </>
  );
}

function Outcome({ outcome: { results, omittedResults, error } }: { readonly outcome: QueryOutcome }) {
  return (
    <>
      {results.map((result, at) => (
        <div key={at}>
          {omittedResults > 0 && at === results.length - 1 && (
            <p class="notice">{plural(omittedResults, 'result')} left out</p>
          )}
          <Result result={result} />
        </div>
      ))}
      {error !== null && <Failure>{error}</Failure>}
    </>
  );
}

function Workbench({ onSessionEnd }: { readonly onSessionEnd: () => void }) {
  const text = useObservable(consoleDraft);
  const editor = useRef<HTMLTextAreaElement>(null);
  const [outcome, setOutcome] = useState<QueryOutcome>();
  const [failure, setFailure] = useState<string>();
  const [isRunning, setRunning] = useState(false);
  const [revision, setRevision] = useState(0);
  const fail = (error: unknown): void =>
    error instanceof LoginRequired ? onSessionEnd() : setFailure(messageOf(error));
  const run = (sql: string): void => {
    if (isRunning || sql.trim() === '') return;
    setRunning(true);
    setFailure(undefined);
    void postAction('query', { sql })
      .then(setOutcome, fail)
      .then(() => {
        setRunning(false);
        if (CHANGES_SCHEMA.test(sql)) setRevision((number) => number + 1);
      });
  };
  const runEditor = (): void => {
    const { value = '', selectionStart = 0, selectionEnd = 0 } = editor.current ?? {};
    run(selectionStart === selectionEnd ? value : value.slice(selectionStart, selectionEnd));
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    if (event.key !== 'Enter' || !(event.ctrlKey || event.metaKey)) return;
    event.preventDefault();
    runEditor();
  };
  const session = (
    <span class="tags">
      {outcome?.inTransaction === true && <Badge tone="warning">open transaction</Badge>}
      {typeof outcome?.database === 'string' && <Badge tone="plain">{outcome.database}</Badge>}
    </span>
  );
  return (
    <div class="workbench">
      <div>
        <Card title="SQL" note={session}>
          <textarea
            ref={editor}
            aria-label="Statements"
            rows={7}
            spellcheck={false}
            autocapitalize="off"
            placeholder="SELECT VERSION();"
            value={text}
            onInput={(event) => consoleDraft.set(event.currentTarget.value)}
            onKeyDown={onKeyDown}
          />
          <div class="buttons">
            <button type="button" class="primary" aria-disabled={isRunning} onClick={runEditor}>
              {isRunning ? 'Running…' : 'Run'}
            </button>
            <button type="button" disabled={!isRunning} onClick={() => void postAction('cancel', {}).catch(fail)}>
              Cancel
            </button>
            <span class="quiet">Ctrl+Enter runs the selection, or everything.</span>
          </div>
        </Card>
        <Card
          title="Results"
          note={<output>{outcome && !isRunning && failure === undefined && duration(outcome.tookMs)}</output>}
        >
          {failure !== undefined ? (
            <Failure>{failure}</Failure>
          ) : outcome !== undefined ? (
            <Outcome outcome={outcome} />
          ) : (
            <Empty title="Nothing has run yet" />
          )}
        </Card>
      </div>
      <Card title="Schema">
        <SchemaBrowser path={[]} revision={revision} run={run} />
      </Card>
    </div>
  );
}

export function Console() {
  const current = useObservable(login);
  const [hasEnded, setEnded] = useState(false);
  const logOut = (): void => {
    const forget = (): void => login.set(null);
    setEnded(false);
    postAction('logout', {}).then(forget, forget);
  };
  return (
    <>
      <ViewHead title="Console">
        {current !== null && (
          <span class="buttons">
            <span class="quiet">{current.account}</span>
            <button type="button" onClick={logOut}>
              Log out
            </button>
          </span>
        )}
      </ViewHead>
      {current !== null ? (
        <Workbench key={current.session} onSessionEnd={() => setEnded(true)} />
      ) : (
        <Card title="Log in">
          {hasEnded && (
            <Failure>
              The session has ended, and the statement was not run. Any open transaction was rolled back.
            </Failure>
          )}
          <LoginForm purpose="Statements run with the privileges of this account." onLogin={() => setEnded(false)} />
        </Card>
      )}
    </>
  );
}
