/**
 * The format of scenario files. A scenario is a list of statements that several sessions send in a fixed order:
 *
 *     == the second update waits and adds to the first
 *     levels: RC RR
 *     setup: CREATE TABLE t (id INT PRIMARY KEY, v INT)
 *     setup: INSERT INTO t VALUES (1, 10)
 *     A: BEGIN
 *     A: UPDATE t SET v = v + 1 WHERE id = 1
 *       -> ok 1
 *     B: UPDATE t SET v = v + 1 WHERE id = 1
 *       -> waits until A COMMIT: ok 1
 *     A: COMMIT
 *
 * - `setup:` lines before a file's first scenario apply to all of its scenarios.
 * - `levels:` runs the scenario once for each of RC, RR (the default) and SER.
 * - `one server:` gives the reason why the scenario does not run on a cluster.
 * - A result is `ok` (the default), `ok AFFECTED`, `empty`, rows such as `1,a | 2,NULL`, or `error ERRNO` with an
 *   optional message. `RC -> …` applies to the named levels only.
 * - `shoal -> …` or `shoal RC -> …` states where Shoal differs from MySQL on purpose, and `cluster -> …` where a cluster
 *   differs from one server. A `differs:` line must give the reason.
 * - `tikv -> …` states where gateways on TiKV differ from a cluster. An `on tikv:` line must give the reason.
 * - While a session waits, its later statements are queued. After error 1213, the rest of its transaction is `skipped`.
 * - `A: await` sends nothing and waits for A's statement, for example until a timeout. `A: disconnect` drops the connection.
 * - `$ID(B)` is the connection id of session B, and `$DATABASE` is the name of the scenario's own database.
 */

export const LEVELS = { RC: 'READ COMMITTED', RR: 'REPEATABLE READ', SER: 'SERIALIZABLE' } as const;
export type Level = keyof typeof LEVELS;

/** A kind of server. Each one has the results of the previous ones, unless a step states its own. */
export const SYSTEMS = ['mysql', 'shoal', 'cluster', 'tikv'] as const;
export type System = (typeof SYSTEMS)[number];

export interface Step {
  readonly session: string;
  readonly sql: string;
}

export interface ScenarioStep extends Step {
  readonly results: Record<System, Partial<Record<Level, string>>>;
}

export interface Scenario {
  readonly name: string;
  levels: readonly Level[];
  /** The `differs:`, `on tikv:` and `one server:` lines. */
  readonly notes: string[];
  readonly setup: string[];
  readonly steps: ScenarioStep[];
}

export interface ScenarioFile {
  readonly comments: string[];
  readonly setup: string[];
  readonly scenarios: Scenario[];
}

const RESULT_LINE = /^\s+(?:(shoal|cluster|tikv) )?((?:(?:RC|RR|SER) )*)-> (.*)$/;

export function newStep(session: string, sql: string): ScenarioStep {
  return { session, sql, results: { mysql: {}, shoal: {}, cluster: {}, tikv: {} } };
}

const NOTE_KINDS = ['differs', 'on tikv', 'one server'] as const;
type NoteKind = (typeof NOTE_KINDS)[number];

/** Returns the kind of note that must explain a result of this system. */
export function noteKindOf(system: System): NoteKind {
  return system === 'tikv' ? 'on tikv' : 'differs';
}

export function hasNote({ notes }: Scenario, kind: NoteKind): boolean {
  return notes.some((note) => note.startsWith(`${kind}: `));
}

export function expectedResult({ results }: ScenarioStep, system: System, level: Level): string {
  const stated = SYSTEMS.slice(0, SYSTEMS.indexOf(system) + 1).map((each) => results[each][level]);
  return stated.findLast((result) => result !== undefined) ?? 'ok';
}

/** An expected error without a message matches any message. */
export function matches(actual: string, expected: string): boolean {
  return actual === expected || withoutMessage(actual) === expected;
}

export function withoutMessage(result: string): string {
  return result.replace(/^((?:waits until [^:]*: )?error \d+) .*/s, '$1');
}

function parseLevels(text: string): Level[] {
  const names = text.split(' ').filter((name) => name !== '');
  for (const name of names) if (!(name in LEVELS)) throw new Error(`unknown isolation level ${name}`);
  return names as Level[];
}

function parseLine(file: ScenarioFile, line: string): void {
  const scenario = file.scenarios.at(-1);
  const step = scenario?.steps.at(-1);
  const [, system = 'mysql', levels = '', result] = RESULT_LINE.exec(line) ?? [];
  const [, key = '', value = ''] = /^([\w ]+): (.*)$/.exec(line) ?? [];
  if (line.startsWith('== '))
    file.scenarios.push({ name: line.slice(3), levels: ['RR'], notes: [], setup: [], steps: [] });
  else if (key === 'setup') (scenario ?? file).setup.push(value);
  else if (scenario === undefined && line.startsWith('#')) file.comments.push(line);
  else if (scenario !== undefined && key === 'levels') scenario.levels = parseLevels(value);
  else if (scenario !== undefined && NOTE_KINDS.some((kind) => kind === key)) scenario.notes.push(line);
  else if (scenario !== undefined && /^[A-Z]$/.test(key)) scenario.steps.push(newStep(key, value));
  else if (scenario !== undefined && step !== undefined && result !== undefined) {
    const kind = noteKindOf(system as System);
    if (system !== 'mysql' && !hasNote(scenario, kind)) throw new Error(`"${scenario.name}" needs the line "${kind}:"`);
    for (const level of levels === '' ? scenario.levels : parseLevels(levels))
      step.results[system as System][level] = result;
  } else throw new Error(`unexpected line in a scenario file: ${line}`);
}

export function parseScenarios(text: string): ScenarioFile {
  const file: ScenarioFile = { comments: [], setup: [], scenarios: [] };
  for (const line of text.split('\n')) if (line.trim() !== '') parseLine(file, line);
  return file;
}

function resultLines({ results }: ScenarioStep, system: System, levels: readonly Level[]): string[] {
  const distinct = new Set(levels.flatMap((level) => results[system][level] ?? []));
  if (system === 'mysql') distinct.delete('ok');
  return [...distinct].map((result) => {
    const own = levels.filter((level) => results[system][level] === result);
    const words = [...(system === 'mysql' ? [] : [system]), ...(own.length === levels.length ? [] : own), '->'];
    return `  ${words.join(' ')} ${result}`;
  });
}

export function printScenario({ name, levels, notes, setup, steps }: Scenario): string {
  return [
    `== ${name}`,
    ...(levels.join() === 'RR' ? [] : [`levels: ${levels.join(' ')}`]),
    ...notes,
    ...setup.map((sql) => `setup: ${sql}`),
    ...steps.flatMap((step) => [
      `${step.session}: ${step.sql}`,
      ...SYSTEMS.flatMap((system) => resultLines(step, system, levels)),
    ]),
  ].join('\n');
}

export function printScenarios({ comments, setup, scenarios }: ScenarioFile): string {
  const head = [...comments, ...setup.map((sql) => `setup: ${sql}`)].join('\n');
  return `${[head, ...scenarios.map(printScenario)].join('\n\n')}\n`;
}
