/** The frame of the dashboard: the header with the cluster's health, the navigation, and the selected view. */

import { type ComponentType, render } from 'preact';
import { useEffect } from 'preact/hooks';
import type { Status } from '../reports/api.ts';
import { Badge } from './parts/layout.tsx';
import { Problems } from './parts/problems.tsx';
import { useView } from './server.ts';
import { route, theme, toggleTheme, useObservable } from './state.ts';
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
  loading: 'plain',
} as const;

function App() {
  const { data: status, error } = useView('status', 3000);
  const [name] = useObservable(route).split('/');
  const view = VIEWS.find((one) => one.name === name) ?? VIEWS[0];
  const state = error === undefined ? (status?.state ?? 'loading') : 'not responding';
  const problems = error === undefined ? (status?.problemDetails ?? []) : [{ message: error }];
  const otherTheme = useObservable(theme) === 'dark' ? 'Light' : 'Dark';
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
              <a key={one.name} href={`#${one.name}`} aria-current={one === view ? 'page' : undefined}>
                {one.title}
              </a>
            ))}
          </nav>
          <span class="version quiet">{status?.version}</span>
          <button type="button" aria-label={`${otherTheme} theme`} onClick={toggleTheme}>
            {otherTheme}
          </button>
        </div>
        {problems.length > 0 && <Problems problems={problems} tone={TONES[state]} />}
      </header>
      <main>
        {status !== undefined && view.Component !== undefined && <view.Component status={status} />}
        {/* The console stays in the page, so that its results survive a visit to another view. */}
        <div hidden={view.name !== 'console'}>
          <Console />
        </div>
      </main>
    </>
  );
}

render(<App />, document.getElementById('app')!);
