/** The SQL console: an editor, the results of its statements, and the schema browser. */

import { useRef, useState } from 'preact/hooks';
import type { QueryOutcome, ResultSet, SessionState } from '../../reports/api.ts';
import { count, duration, plural } from '../format.ts';
import { Badge, Card, Empty, Failure, OnceButton, ViewHead } from '../parts/layout.tsx';
import { LoginForm } from '../parts/login-form.tsx';
import { PlanTree } from '../parts/plan.tsx';
import { SchemaBrowser } from '../parts/schema-browser.tsx';
import { type FetchState, login, lostLogin, messageOf, NoResponse, postAction, usePolling } from '../server.ts';
import { consoleDraft, useObservable } from '../state.ts';

/** Matches the statements that may change which objects exist, or which of them the session may see. */
const CHANGES_SCHEMA = /\b(create|drop|alter|rename|flashback|restore|role|grant|revoke|call|execute)\b/i;
const SESSION_INTERVAL_MS = 3000;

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
                    {value === null ? <i class="quiet">NULL</i> : <span>{value}</span>}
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

function Outcome({ outcome }: { readonly outcome: QueryOutcome }) {
  const { results, omittedResults, error, stoppedAtLine, isCancelled, hasLostTransaction } = outcome;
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
      {hasLostTransaction && <Failure>The transaction was rolled back.</Failure>}
      {(isCancelled || stoppedAtLine !== null) && (
        <p class="notice">
          {isCancelled && 'Cancelled. '}
          {stoppedAtLine !== null && `The rest of the script, from line ${stoppedAtLine}, was not run.`}
        </p>
      )}
    </>
  );
}

/** Shows what the server says about the session, because it outlives the page and can change without it. */
function SessionBadges({ session: { data, error } }: { readonly session: FetchState<SessionState> }) {
  return (
    <span class="tags">
      {error !== undefined && <Badge tone="bad">session state unknown</Badge>}
      {data?.inTransaction === true && <Badge tone="warning">open transaction</Badge>}
      {data?.hasLocks === true && <Badge tone="warning">holds locks</Badge>}
      {typeof data?.database === 'string' && <Badge tone="plain">{data.database}</Badge>}
    </span>
  );
}

function Workbench() {
  const text = useObservable(consoleDraft);
  const editor = useRef<HTMLTextAreaElement>(null);
  /** Unlike a state, this is set before the next event. */
  const currentRun = useRef<string | undefined>(undefined);
  const [outcome, setOutcome] = useState<QueryOutcome>();
  const [failure, setFailure] = useState<string>();
  const [isWaiting, setWaiting] = useState(false);
  const [finishedRuns, setFinishedRuns] = useState(0);
  const [revision, setRevision] = useState(0);
  const session = usePolling(`session ${finishedRuns}`, SESSION_INTERVAL_MS, (signal) =>
    postAction('session', {}, signal),
  );
  const run = (sql: string): void => {
    if (currentRun.current !== undefined || sql.trim() === '') return;
    currentRun.current = crypto.getRandomValues(new Uint32Array(2)).join('-');
    setWaiting(true);
    setFailure(undefined);
    setOutcome(undefined);
    lostLogin.set(null);
    void postAction('query', { sql, run: currentRun.current })
      .then(setOutcome, (error: unknown) =>
        setFailure(
          `${messageOf(error)}${error instanceof NoResponse ? ' The statements may or may not have run.' : ''}`,
        ),
      )
      .then(() => {
        currentRun.current = undefined;
        setWaiting(false);
        setFinishedRuns((number) => number + 1);
        if (CHANGES_SCHEMA.test(sql)) setRevision((number) => number + 1);
      });
  };
  const cancel = (): void =>
    void postAction('cancel', { run: currentRun.current }).catch((error: unknown) =>
      setFailure(`Cancelling failed. ${messageOf(error)}`),
    );
  const runEditor = (): void => {
    const { value = '', selectionStart = 0, selectionEnd = 0 } = editor.current ?? {};
    run(selectionStart === selectionEnd ? value : value.slice(selectionStart, selectionEnd));
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    if (event.key !== 'Enter' || !(event.ctrlKey || event.metaKey)) return;
    event.preventDefault();
    if (!event.repeat) runEditor();
  };
  return (
    <div class="workbench">
      <div>
        <Card title="SQL" note={<SessionBadges session={session} />}>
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
            <OnceButton class="primary" aria-disabled={isWaiting} act={runEditor}>
              {isWaiting ? 'Running…' : 'Run'}
            </OnceButton>
            <button type="button" disabled={!isWaiting && session.data?.isRunning !== true} onClick={cancel}>
              Cancel
            </button>
            <span class="quiet">Ctrl+Enter runs the selection, or everything.</span>
          </div>
        </Card>
        <Card title="Results" note={<output>{outcome && duration(outcome.tookMs)}</output>}>
          {failure !== undefined && <Failure>{failure}</Failure>}
          {outcome !== undefined && <Outcome outcome={outcome} />}
          {(outcome ?? failure) === undefined && (
            <Empty title={isWaiting ? 'Waiting for the result' : 'No results yet'} />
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
  const lost = useObservable(lostLogin);
  return (
    <>
      <ViewHead title="Console">{current !== null && <span class="quiet">{current.account}</span>}</ViewHead>
      {lost !== null && (
        <Failure>
          The session of {lost} has ended. Any open transaction was rolled back, and its variables and locks are gone.
          No statement has run in it since.
        </Failure>
      )}
      {current !== null ? (
        <Workbench key={current.session} />
      ) : (
        <Card title="Log in">
          <LoginForm purpose="Statements run with the privileges of this account." />
        </Card>
      )}
    </>
  );
}
