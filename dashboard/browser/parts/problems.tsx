/** The banner with the problems of the cluster and their remedies. */

import type { ComponentChildren } from 'preact';
import type { Tone } from './layout.tsx';

interface ShownProblem {
  readonly message: string;
  readonly remedy?: string;
}

/** Shows the parts between backticks as code. */
function Remedy({ text }: { readonly text: string }) {
  return (
    <span class="remedy">
      {text.split('`').map((part, at) => (at % 2 === 1 ? <code key={part}>{part}</code> : part))}
    </span>
  );
}

/** Neighbouring problems with the same remedy show it once. */
export function Problems({
  problems,
  tone,
  children,
}: {
  readonly problems: readonly ShownProblem[];
  readonly tone: Tone;
  readonly children?: ComponentChildren;
}) {
  return (
    <div class={`problems ${tone}`} role="alert">
      <ul>
        {problems.map(({ message, remedy }, at) => (
          <li key={at}>
            {message}
            {remedy !== undefined && remedy !== problems[at + 1]?.remedy && <Remedy text={remedy} />}
          </li>
        ))}
        {children}
      </ul>
    </div>
  );
}
