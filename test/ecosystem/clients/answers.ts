/**
 * Compares a client's output against two servers. A line that starts with `# ` begins a step, and the following lines
 * are the client's results. `differences.txt` lists the known differences: text that matches a rule is removed from
 * both sides before the comparison.
 */

export interface Step {
  readonly title: string;
  readonly lines: readonly string[];
}

export function stepsOf(output: string): readonly Step[] {
  const steps: { title: string; lines: string[] }[] = [];
  for (const line of output.split('\n')) {
    if (line.startsWith('# ')) steps.push({ title: line.slice(2), lines: [] });
    else if (line !== '') steps.at(-1)?.lines.push(line);
  }
  return steps;
}

/** A difference that stays, with its reason. */
export interface KnownDifference {
  readonly reason: string;
  /** Names of clients; empty for all. */
  readonly clients: readonly string[];
  /** Steps whose title holds this text. */
  readonly step: string;
  readonly text: RegExp;
}

/**
 * Reads `differences.txt`: a paragraph per reason, lines of comment that give it, then rules of three parts between bars:
 * clients (or *), text of the steps' titles (or *), and a regular expression.
 */
export function readDifferences(file: string): readonly KnownDifference[] {
  const known: KnownDifference[] = [];
  for (const paragraph of file.split(/\n\s*\n/)) {
    const lines = paragraph.split('\n').filter((line) => line !== '');
    const reason = lines.flatMap((line) => (line.startsWith('#') ? [line.slice(1).trim()] : [])).join(' ');
    for (const rule of lines.filter((line) => !line.startsWith('#'))) {
      const [, clients = '', step = '', text = ''] = /^(.*?) \| (.*?) \| (.*)$/.exec(rule) ?? [];
      if (text === '' || reason === '') throw new Error(`no rule with a reason: ${rule}`);
      known.push({
        reason,
        clients: clients === '*' ? [] : clients.split(' '),
        step: step === '*' ? '' : step,
        text: new RegExp(text, 'g'),
      });
    }
  }
  return known;
}

export interface Difference {
  readonly title: string;
  readonly expected: readonly string[];
  readonly actual: readonly string[];
}

export interface Comparison {
  readonly equal: number;
  readonly differences: readonly Difference[];
}

/** Compares step by step; `used` collects the rules without which a step would differ. */
export function compareAnswers(
  client: string,
  expected: readonly Step[],
  actual: readonly Step[],
  known: readonly KnownDifference[],
  used: Set<KnownDifference>,
): Comparison {
  const differences: Difference[] = [];
  let equal = 0;
  for (let i = 0; i < Math.max(expected.length, actual.length); i++) {
    const [left, right] = [expected[i], actual[i]];
    const title = (left ?? right)?.title ?? '';
    const rules = known.filter(
      ({ clients, step }) => (clients.length === 0 || clients.includes(client)) && title.includes(step),
    );
    const difference = differenceOf(left, right, rules, used);
    if (difference === undefined) equal++;
    else differences.push({ title, ...difference });
  }
  return { equal, differences };
}

function differenceOf(
  left: Step | undefined,
  right: Step | undefined,
  rules: readonly KnownDifference[],
  used: Set<KnownDifference>,
): Pick<Difference, 'expected' | 'actual'> | undefined {
  if (left === undefined || right === undefined || left.title !== right.title) {
    const shown = (step: Step | undefined): string[] => [step === undefined ? 'no such step' : `step ${step.title}`];
    return { expected: shown(left), actual: shown(right) };
  }
  if (isSame(left.lines, right.lines)) return undefined;
  const cut = (line: string): string => rules.reduce((rest, { text }) => rest.replace(text, ''), line);
  const without = (lines: readonly string[]): string[] =>
    lines.map((line) => cut(line).replace(/ +/g, ' ').trim()).filter((line) => line !== '');
  const [expected, actual] = [without(left.lines), without(right.lines)];
  for (const rule of rules) {
    const matches = (lines: readonly string[]): string =>
      lines.map((line) => line.match(rule.text)?.join() ?? '').join('\n');
    if (matches(left.lines) !== matches(right.lines)) used.add(rule);
  }
  if (isSame(expected, actual)) return undefined;
  return { expected: onlyIn(expected, actual), actual: onlyIn(actual, expected) };
}

function isSame(left: readonly string[], right: readonly string[]): boolean {
  return left.length === right.length && left.every((line, i) => line === right[i]);
}

/** The lines that the other side lacks; all of them where only their order differs. */
function onlyIn(lines: readonly string[], others: readonly string[]): readonly string[] {
  const rest = lines.filter((line) => !others.includes(line));
  return rest.length === 0 && lines.length === others.length ? lines : rest;
}
