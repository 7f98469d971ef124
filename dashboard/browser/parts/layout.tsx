/** The small components from which the views are built. */

import { type ComponentChildren, type ComponentProps, createContext } from 'preact';
import { useContext, useEffect, useId, useRef, useState } from 'preact/hooks';
import { ageText, percent } from '../format.ts';
import type { FetchState } from '../server.ts';
import { SPANS_MINUTES, useSetting, useSpanMinutes } from '../state.ts';

interface ChildrenProps {
  readonly children: ComponentChildren;
}

type TitleProps = Partial<ChildrenProps> & { readonly title: string };

/** Is true for components whose data is no longer current. They show no state as good. */
export const Outdated = createContext(false);
/** Names the settings of what is inside a card. */
export const CardTitle = createContext('');

export function Card({ title, note, children }: TitleProps & { readonly note?: ComponentChildren }) {
  const id = useId();
  return (
    <section class="card" aria-labelledby={id}>
      <div class="card-head">
        <h2 id={id}>{title}</h2>
        {note !== undefined && <div class="quiet">{note}</div>}
      </div>
      <CardTitle.Provider value={title}>{children}</CardTitle.Provider>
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

/** Renders the data of a view, with its age if the server or the latest request has failed. */
export function Await<T>({
  view,
  children,
}: {
  readonly view: FetchState<T>;
  readonly children: (data: T) => ComponentChildren;
}) {
  const { data, loadedMs, error } = view;
  const isOutdated = useContext(Outdated) || error !== undefined;
  return (
    <>
      {loadedMs === undefined && error !== undefined && <Failure>Failed to load: {error}</Failure>}
      {loadedMs !== undefined && isOutdated && (
        <Failure>
          The data below is outdated. It is from {ageText(loadedMs)}. {error}
        </Failure>
      )}
      <Outdated.Provider value={isOutdated}>{data !== undefined && children(data)}</Outdated.Provider>
      {data === undefined && error === undefined && <p class="loading quiet">Loading…</p>}
    </>
  );
}

/** Names the processes whose part of a figure is missing. */
export function Unreported({ addresses }: { readonly addresses: readonly string[] }) {
  if (addresses.length === 0) return null;
  return <p class="notice">The figures are incomplete, because there is no report from {addresses.join(', ')}.</p>;
}

/** A button that acts once for a double click, and for a key that is held down. */
export function OnceButton({ act, ...props }: Omit<ComponentProps<'button'>, 'ref'> & { readonly act: () => void }) {
  return (
    <button
      {...props}
      type="button"
      onClick={({ detail }) => detail <= 1 && act()}
      onKeyDown={(event) => event.repeat && event.key === 'Enter' && event.preventDefault()}
    />
  );
}

export type Tone = 'good' | 'warning' | 'bad' | 'info' | 'plain';

function useShownTone(tone: Tone): Tone {
  return useContext(Outdated) && tone === 'good' ? 'plain' : tone;
}

export function Badge({ tone, children }: ChildrenProps & { readonly tone: Tone }) {
  return <span class={`badge ${useShownTone(tone)}`}>{children}</span>;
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
        <span class={useShownTone(tone)} style={{ width: `${Math.min(1, share) * 100}%` }} />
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

export function TimeSpanSelector() {
  const [, setMinutes] = useSetting('minutes');
  return (
    <Choice<number>
      label="Time span"
      options={SPANS_MINUTES.map((minutes) => [minutes, minutes === 60 ? '1 hour' : `${minutes} min`])}
      value={useSpanMinutes()}
      onChange={(minutes) => setMinutes(String(minutes))}
    />
  );
}

const TYPING_PAUSE_MS = 250;

/** Edits the setting `filter`. The server applies it, so it changes only after a pause in the typing. */
export function FilterInput() {
  const [filter, setFilter] = useSetting('filter');
  const [typed, setTyped] = useState<string>();
  useEffect(() => {
    if (typed === undefined) return;
    const timer = setTimeout(() => {
      setFilter(typed);
      setTyped(undefined);
    }, TYPING_PAUSE_MS);
    return () => clearTimeout(timer);
  }, [typed]);
  return (
    <input
      type="search"
      aria-label="Filter"
      placeholder="Filter"
      value={typed ?? filter}
      onInput={(event) => setTyped(event.currentTarget.value)}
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
