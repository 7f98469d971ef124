/** The small components from which the views are built. */

import type { ComponentChildren } from 'preact';
import { useEffect, useId, useRef, useState } from 'preact/hooks';
import { percent } from '../format.ts';
import type { FetchState } from '../server.ts';
import { spanMinutes, useObservable } from '../state.ts';

interface ChildrenProps {
  readonly children: ComponentChildren;
}

type TitleProps = Partial<ChildrenProps> & { readonly title: string };

export function Card({ title, note, children }: TitleProps & { readonly note?: ComponentChildren }) {
  const id = useId();
  return (
    <section class="card" aria-labelledby={id}>
      <div class="card-head">
        <h2 id={id}>{title}</h2>
        {note !== undefined && <div class="quiet">{note}</div>}
      </div>
      {children}
    </section>
  );
}

export function Empty({ title, children }: TitleProps) {
  return (
    <div class="empty">
      <strong>{title}</strong>
      {children !== undefined && <div class="quiet">{children}</div>}
    </div>
  );
}

export function Failure({ children }: ChildrenProps) {
  return (
    <p class="failure" role="alert">
      {children}
    </p>
  );
}

/** Renders the data of a view, with the error of the latest request if that failed. */
export function Await<T>({
  view,
  children,
}: {
  readonly view: FetchState<T>;
  readonly children: (data: T) => ComponentChildren;
}) {
  const { data, error } = view;
  return (
    <>
      {error !== undefined && (
        <Failure>
          {data === undefined ? 'Failed to load' : 'The data below is outdated'}: {error}
        </Failure>
      )}
      {data !== undefined && children(data)}
      {data === undefined && error === undefined && <p class="loading quiet">Loading…</p>}
    </>
  );
}

export type Tone = 'good' | 'warning' | 'bad' | 'info' | 'plain';

export function Badge({ tone, children }: ChildrenProps & { readonly tone: Tone }) {
  return <span class={`badge ${tone}`}>{children}</span>;
}

export function Meter({
  share,
  label,
  tone = 'info',
}: {
  readonly share: number;
  readonly label?: string;
  readonly tone?: Tone;
}) {
  return (
    <span class="meter">
      <span class="meter-track" aria-hidden="true">
        <span class={tone} style={{ width: `${Math.min(1, share) * 100}%` }} />
      </span>
      <span>{label ?? percent(share)}</span>
    </span>
  );
}

interface ChoiceProps<T> {
  readonly label: string;
  readonly options: readonly (readonly [value: T, text: string])[];
  readonly value: T;
  readonly onChange: (value: T) => void;
}

export function Choice<T>({ label, options, value, onChange }: ChoiceProps<T>) {
  return (
    <fieldset class="choice" aria-label={label}>
      {options.map(([option, text]) => (
        <button key={text} type="button" aria-pressed={option === value} onClick={() => onChange(option)}>
          {text}
        </button>
      ))}
    </fieldset>
  );
}

const TIME_SPANS = [
  [5, '5 min'],
  [15, '15 min'],
  [60, '1 hour'],
] as const;

export function TimeSpanSelector() {
  return (
    <Choice<number>
      label="Time span"
      options={TIME_SPANS}
      value={useObservable(spanMinutes)}
      onChange={(minutes) => spanMinutes.set(minutes)}
    />
  );
}

export function ViewHead({ title, children }: TitleProps) {
  return (
    <div class="view-head">
      <h1>{title}</h1>
      {children}
    </div>
  );
}

export type LabeledValue = readonly [name: string, value: ComponentChildren];

export function LabeledValueList({
  facts,
  kind = 'facts',
}: {
  readonly facts: readonly LabeledValue[];
  readonly kind?: 'facts' | 'tiles';
}) {
  return (
    <dl class={kind}>
      {facts.map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  );
}

/** A modal dialog. The browser keeps the focus inside it, and gives it back when the dialog closes. */
export function Dialog({ title, onClose, children }: TitleProps & { readonly onClose: () => void }) {
  const dialog = useRef<HTMLDialogElement>(null);
  const id = useId();
  useEffect(() => dialog.current?.showModal(), []);
  return (
    <dialog ref={dialog} aria-labelledby={id} onClose={onClose}>
      <div class="card-head">
        <h2 id={id}>{title}</h2>
        <button type="button" onClick={() => dialog.current?.close()}>
          Close
        </button>
      </div>
      {children}
    </dialog>
  );
}

/** Browsers offer the clipboard only to secure origins, so the button is absent elsewhere. */
export function CopyButton({ text }: { readonly text: string }) {
  const [label, setLabel] = useState('Copy');
  if (!isSecureContext) return null;
  const copy = (): void =>
    void navigator.clipboard.writeText(text).then(
      () => setLabel('Copied'),
      () => setLabel('Failed'),
    );
  return (
    <button type="button" onClick={copy} onBlur={() => setLabel('Copy')}>
      {label}
    </button>
  );
}
