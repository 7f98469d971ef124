/** The frame of the dashboard: the header with the cluster's health, the navigation, and the selected view. */

import { type ComponentType, render } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { Status } from '../reports/api.ts';
import { ageText } from './format.ts';
import { Badge, Card, Failure, OnceButton, Outdated, ViewHead } from './parts/layout.tsx';
import { Problems } from './parts/problems.tsx';
import { lockedOut, login, logOut, messageOf, urlOf, useView } from './server.ts';
import { linkTo, theme, toggleTheme, useObservable, useRoute } from './state.ts';
import { Activity } from './views/activity.tsx';
import { Console } from './views/console.tsx';
import { Heat } from './views/heat.tsx';
import { Jobs } from './views/jobs.tsx';
import { Overview } from './views/overview.tsx';
import { Statements } from './views/statements.tsx';
import { Topology } from './views/topology.tsx';

interface View {
  readonly name: string;
  readonly title: string;
  readonly Component?: ComponentType<{ readonly status: Status }>;
}

const VIEWS: readonly [View, ...View[]] = [
  { name: 'overview', title: 'Overview', Component: Overview },
  { name: 'topology', title: 'Topology', Component: Topology },
  { name: 'statements', title: 'Statements', Component: Statements },
  { name: 'activity', title: 'Activity', Component: Activity },
  { name: 'heat', title: 'Heat map', Component: Heat },
  { name: 'jobs', title: 'Jobs', Component: Jobs },
  { name: 'console', title: 'Console' },
];
const TONES = {
  healthy: 'good',
  degraded: 'warning',
  unavailable: 'bad',
  'not responding': 'bad',
  'logged out': 'plain',
  loading: 'plain',
} as const;

/** While the server does not respond, nothing is known about any member. */
function withUnknownStates(status: Status): Status {
  const members = status.members.map((member) => ({ ...member, state: 'Unknown', isLeader: false }));
  return { ...status, members, load: null };
}

/** Links to this view on the other gateways that were up. */
function OtherDashboards({ status: { members, gateway } }: { readonly status: Status }) {
  const own = members.find(({ address }) => address === gateway)?.statusAddress;
  const others = members
    .filter(({ role, state, statusAddress }) => role === 'gateway' && state === 'Up' && statusAddress !== own)
    .map(({ statusAddress }) => statusAddress.replace(/^(0\.0\.0\.0|\[?::\]?)(?=:\d+$)/, location.hostname))
    .filter((address) => /:[1-9]\d*$/.test(address));
  if (others.length === 0) return null;
  return (
    <li class="buttons">
      The other dashboards of the cluster:
      {[...new Set(others)].map((address) => (
        <a key={address} href={`${location.protocol}//${address}/${location.hash}`}>
          {address}
        </a>
      ))}
    </li>
  );
}

/** The link reloads the page, so that the browser asks for a user name and password. */
function LockedOut({ reason }: { readonly reason: 'refused' | 'logged out' }) {
  return (
    <>
      <ViewHead title="Log in" />
      <Card title={reason === 'refused' ? 'The dashboard needs a new login' : 'The dashboard needs a login'}>
        {reason === 'refused' && (
          <p>The password has changed, or the account is locked or has lost the PROCESS privilege.</p>
        )}
        <a href={urlOf(`${location.search === '' ? '?login' : ''}${location.hash}`).href}>Log in</a>
      </Card>
    </>
  );
}

function App() {
  const { data: status, loadedMs, error } = useView('status', 3000);
  const [name] = useRoute().split('/');
  const view = VIEWS.find((one) => one.name === name) ?? VIEWS[0];
  const lockout = useObservable(lockedOut);
  const state =
    lockout !== undefined ? 'logged out' : error === undefined ? (status?.state ?? 'loading') : 'not responding';
  const isOutdated = state === 'not responding';
  const age = loadedMs === undefined ? '' : ` Its last response was at ${ageText(loadedMs)}.`;
  const problems = isOutdated
    ? [{ message: `${error}${age}` }]
    : lockout === undefined
      ? (status?.problemDetails ?? [])
      : [];
  const otherTheme = useObservable(theme) === 'dark' ? 'Light' : 'Dark';
  const [logoutError, setLogoutError] = useState<string>();
  const user = status?.user ?? null;
  const account = useObservable(login)?.account ?? (lockout === undefined || logoutError !== undefined ? user : null);
  const leave = (): void =>
    void logOut(user !== null).then(
      () => setLogoutError(undefined),
      (thrown: unknown) => setLogoutError(messageOf(thrown)),
    );
  useEffect(() => {
    document.title = `${view.title} · Shoal${TONES[state] === 'bad' || state === 'degraded' ? ` (${state})` : ''}`;
  }, [view, state]);
  return (
    <>
      <header>
        <div class="bar">
          <a class="brand" href="#overview">
            <img src="assets/icon.svg" alt="" width="26" height="26" /> Shoal
          </a>
          <output id="health" aria-label="Health">
            <Badge tone={TONES[state]}>{state}</Badge>
          </output>
          <nav aria-label="Views">
            {VIEWS.map((one) => (
              <a key={one.name} href={linkTo(one.name, 'minutes')} aria-current={one === view ? 'page' : undefined}>
                {one.title}
              </a>
            ))}
          </nav>
          <span class="version quiet">{status?.version}</span>
          {account !== null && (
            <OnceButton title={account} act={leave}>
              Log out
            </OnceButton>
          )}
          <button type="button" aria-label={`${otherTheme} theme`} onClick={toggleTheme}>
            {otherTheme}
          </button>
        </div>
        {problems.length > 0 && (
          <Problems problems={problems} tone={TONES[state]}>
            {isOutdated && status !== undefined && <OtherDashboards status={status} />}
          </Problems>
        )}
      </header>
      <main>
        {logoutError !== undefined && account !== null && (
          <Failure>
            Logging out failed. {logoutError} You are still logged in as {account}, with any open transaction and locks.
          </Failure>
        )}
        {lockout !== undefined ? (
          <LockedOut reason={lockout} />
        ) : (
          <Outdated.Provider value={isOutdated}>
            {status !== undefined && view.Component !== undefined && (
              <view.Component status={isOutdated ? withUnknownStates(status) : status} />
            )}
            {/* The console stays in the page, so that its results survive a visit to another view. */}
            <div hidden={view.name !== 'console'}>
              <Console />
            </div>
          </Outdated.Provider>
        )}
      </main>
    </>
  );
}

render(<App />, document.getElementById('app')!);
