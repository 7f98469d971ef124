/**
 * Searches for an explicit form of a statement for which MySQL returns what Shoal returned for the statement itself.
 *
 * The search goes bottom-up. Where the servers differ on a subexpression, it tries the forms that the excuses offer, and
 * keeps the first for which MySQL returns Shoal's values for all rows. Then it runs the whole statement with those forms.
 * So a known difference inside a statement cannot hide another one elsewhere in it.
 */

import { type Answer, type Difference, differences, type Server } from './answers.ts';
import {
  type Analysis,
  type Composite,
  fill,
  probeOf,
  type Root,
  type SingleRow,
  type Subexpression,
  withDescendants,
} from './evidence.ts';
import type { AnalyzedStatement, Circumstances, Forms } from './excuses/excuse.ts';
import { hex, is } from './excuses/subexpressions.ts';
import { numberOf, raises, withoutLevel } from './excuses/wording.ts';
import { EXCUSES, explanation } from './explained.ts';

export interface ExplicitStatement {
  readonly kind: string;
  readonly sql: string;
}

/** Runs a form on MySQL, unless it has run before, and tells whether the search is over. */
type Predict = (explicit: ExplicitStatement) => Promise<{ readonly isOver: boolean; readonly answer?: Answer }>;

interface Rewriting {
  readonly forms: Forms;
  readonly template: string;
}

/** An explicit form of the statement on which further ones build. */
interface StatementBase extends Rewriting {
  readonly kind?: string;
  /** MySQL's error for it. */
  readonly error: string | undefined;
}

interface Candidate {
  readonly kind: string;
  readonly forms: Forms;
}

interface ProbedCandidate extends Candidate {
  /** The subexpression with MySQL's answer and type for these forms. */
  readonly revision: Subexpression;
}

/** A subexpression with more different values than this is not replaced by a table of them. */
const MAX_SUBSTITUTED_VALUES = 200;

/** The most pairs of forms that are tried for one subexpression. */
const MAX_PAIRS = 100;

function textOf(composite: Composite, forms: Forms, template = composite.template): string {
  const operands = composite.operands.map((operand) => textOf(operand, forms, forms.get(operand)));
  return fill(template, operands);
}

/** Returns the aspects other than warnings in which two answers to a probe differ. */
function mismatches({ ours, theirs }: Subexpression): readonly Difference[] {
  if (ours.error !== undefined && numberOf(ours.error) === numberOf(theirs.error ?? '')) return [];
  return differences(ours, theirs, true).filter(({ aspect }) => aspect !== 'warnings');
}

/** Returns true if the answer to a form has a warning that neither server has for the subexpression itself. */
function addsWarnings({ ours, theirs }: Subexpression, answer: Answer): boolean {
  return answer.warnings.map(withoutLevel).some((message) => !raises(ours, message) && !raises(theirs, message));
}

/** Returns a template that turns MySQL's notation of each value into Shoal's. */
function substitution(one: Subexpression, template: string): string | undefined {
  const branches = new Set(
    one.theirs.rows.flatMap(([value], i) => {
      const own = one.ours.rows[i]?.[0];
      if (typeof value !== 'string' || typeof own !== 'string' || value === own) return [];
      const text = `_utf8mb4 ${hex(own)}`;
      return ` WHEN ${hex(value)} THEN ${is('json')(one) ? `CAST(${text} AS JSON)` : text}`;
    }),
  );
  if (!is('string', 'json')(one) || branches.size > MAX_SUBSTITUTED_VALUES) return undefined;
  return `(CASE CAST(CONVERT(${template} USING utf8mb4) AS BINARY)${[...branches].join('')} ELSE ${template} END)`;
}

export class FormSearch {
  readonly #mysql: Server;
  readonly #analysis: Analysis;
  readonly #circumstances: Circumstances;
  /** The forms that were needed to make MySQL agree on a subexpression. */
  readonly #forms = new Map<Subexpression, string>();
  #firstKind: string | undefined;
  /** For each subexpression that was given Shoal's notation, its form before that. */
  readonly #unsubstituted = new Map<Subexpression, Candidate>();
  /** Each subexpression with MySQL's answer and type for its explicit form. */
  readonly #revisions = new Map<Subexpression, Subexpression>();
  /** The subexpressions, their revisions, and the further forms on which MySQL agrees with Shoal. */
  readonly subexpressions: Subexpression[];

  constructor(mysql: Server, analysis: Analysis, circumstances: Circumstances) {
    this.#mysql = mysql;
    this.#analysis = analysis;
    this.#circumstances = circumstances;
    this.subexpressions = [...analysis.subexpressions];
  }

  get roots(): readonly Root[] {
    const { roots } = this.#analysis;
    return [...roots, ...roots.map((root) => ({ ...root, expression: this.#latest(root.expression) }))];
  }

  /** Returns the statement with the forms that its subexpressions need, if they need any. */
  async rewriteSubexpressions(): Promise<ExplicitStatement | undefined> {
    for (const one of this.#analysis.subexpressions) await this.#reconcile(one);
    return this.#firstKind === undefined ? undefined : { kind: this.#firstKind, sql: this.rewrite() };
  }

  rewrite(more: Forms = new Map(), template?: string): string {
    return textOf(this.#analysis, new Map([...this.#forms, ...more]), template);
  }

  /** Tries forms for differences that only arise in the context of the statement. `error` is MySQL's so far. */
  async tryFurtherStatements(error: string | undefined, predict: Predict): Promise<void> {
    const inStatement = this.#analysis.operands.flatMap(withDescendants);
    for (const { kind, forms } of this.#candidates([...new Set(inStatement)])) {
      let agrees = true;
      for (const one of forms.keys()) {
        const revision = this.#revised(one, await this.#probe(one, forms));
        if (this.#agrees(revision, false)) this.subexpressions.push(revision);
        else agrees = false;
      }
      if (agrees && (await predict({ kind, sql: this.rewrite(forms) })).isOver) return;
    }
    // A form that removes MySQL's error may reveal another difference, for which the next form builds on it.
    const bases: StatementBase[] = [{ forms: new Map(), template: this.#analysis.template, error }];
    for (const base of bases) {
      for (const { kind, sql, forms, template } of this.#statementsOn(base)) {
        const { isOver, answer } = await predict({ kind, sql });
        if (isOver) return;
        const isProgress = base.error !== undefined && answer !== undefined && answer.error !== base.error;
        if (isProgress && forms !== undefined && template !== undefined)
          bases.push({ kind, forms, template, error: answer.error });
      }
    }
  }

  /** A statement has its forms and template unless its excuse has edited the text. */
  *#statementsOn(base: StatementBase): Generator<ExplicitStatement & Partial<Rewriting>> {
    const rewritings = new Map<string, Rewriting>();
    const rewrite = (more: Forms = new Map(), template = base.template): string => {
      const forms = new Map([...base.forms, ...more]);
      const sql = this.rewrite(forms, template);
      rewritings.set(sql, { forms, template });
      return sql;
    };
    const { template, error } = base;
    const revised = this.#latest.bind(this);
    const statement: AnalyzedStatement = {
      ...this.#analysis,
      ...this.#circumstances,
      template,
      error,
      revised,
      rewrite,
    };
    for (const { kind: own, statements, predictsOnly } of EXCUSES) {
      // A combination predicts no more than each of its forms does.
      const kind = predictsOnly === undefined ? (base.kind ?? own) : own;
      for (const sql of statements?.(statement) ?? []) yield { kind, sql, ...rewritings.get(sql) };
    }
  }

  async #reconcile(one: Subexpression): Promise<void> {
    const current = this.#revised(one, await this.#probe(one, new Map()));
    this.#remember(one, current);
    if (this.#agrees(current, true)) return this.#substitute(one);
    const found = await this.#search(one, this.#agrees(current, false));
    if (found === undefined) return;
    for (const [part, template] of found.forms) this.#forms.set(part, template);
    this.#firstKind ??= found.kind;
    this.#remember(one, await this.#withSingleRows(found.revision, textOf(one, this.#forms, this.#forms.get(one))));
    this.#substitute(one);
  }

  /** If an explicit form fails too, its first error may hide the one that Shoal meets in another row. */
  async #withSingleRows(revision: Subexpression, sql: string): Promise<Subexpression> {
    if (revision.theirs.error === undefined) return revision;
    const singleRows: SingleRow[] = [];
    for (const row of revision.singleRows ?? [])
      singleRows.push({ ...row, theirs: await this.#mysql.ask(probeOf(row, sql)) });
    return { ...revision, singleRows };
  }

  #latest(one: Subexpression): Subexpression {
    return this.#revisions.get(one) ?? one;
  }

  #revised(one: Subexpression, theirs: Answer): Subexpression {
    if (theirs === one.theirs) return one;
    const operands = one.operands.map((operand) => this.#latest(operand));
    return { ...one, operands, theirs, type: theirs.types[0] ?? one.type };
  }

  #remember(one: Subexpression, revision: Subexpression): void {
    this.#revisions.set(one, revision);
    if (revision !== one) this.subexpressions.push(revision);
  }

  /** Gives the expressions around a value Shoal's notation of it, where an excuse has accepted that notation. */
  #substitute(one: Subexpression): void {
    const latest = this.#latest(one);
    const difference = mismatches(latest).find(({ aspect }) => aspect === 'rows');
    const template = difference && substitution(latest, this.#forms.get(one) ?? one.template);
    if (difference === undefined || template === undefined) return;
    const kind = this.#excuseFor(latest, difference);
    // A JSON time becomes a JSON string in the other notation, and then compares differently.
    if (kind !== undefined && is('json')(latest))
      this.#unsubstituted.set(one, { kind, forms: new Map([[one, this.#forms.get(one) ?? one.template]]) });
    this.#forms.set(one, template);
    this.#firstKind ??= kind;
  }

  #excuseFor(one: Subexpression, difference: Difference): string | undefined {
    const evidence = { subexpressions: withDescendants(one), answers: one };
    return explanation(probeOf(one, one.sql), difference, this.#circumstances.tables, evidence);
  }

  /** A form may have another type than the expression, unless the type is what it has to correct. */
  #agrees(one: Subexpression, needsType: boolean): boolean {
    return mismatches(one).every(
      (difference) =>
        (difference.aspect === 'columns' && !needsType) ||
        (difference.aspect !== 'error' && this.#excuseFor(one, difference) !== undefined),
    );
  }

  async #probe(one: Subexpression, more: Forms): Promise<Answer> {
    const forms = new Map([...this.#forms, ...more]);
    const sql = textOf(one, forms, forms.get(one));
    return sql === one.sql ? one.theirs : await this.#mysql.ask(probeOf(one, sql));
  }

  /**
   * Returns forms on which MySQL agrees. A form without warnings of its own is best, because those would fail a write.
   * Two known differences may meet in one subexpression, so a form may have to be applied on top of another. The second
   * is chosen for the type and values that the first has produced.
   */
  async #search(one: Subexpression, needsType: boolean): Promise<ProbedCandidate | undefined> {
    const parts = withDescendants(one);
    const probed = async ({ kind, forms }: Candidate): Promise<ProbedCandidate> => ({
      kind,
      forms,
      revision: this.#revised(one, await this.#probe(one, forms)),
    });
    const agrees = ({ revision }: ProbedCandidate): boolean => this.#agrees(revision, needsType);
    const singles: ProbedCandidate[] = [];
    for (const candidate of this.#candidates(parts)) {
      const single = await probed(candidate);
      if (!addsWarnings(one, single.revision.theirs) && agrees(single)) return single;
      singles.push(single);
    }
    const noisy = singles.find(agrees);
    if (noisy !== undefined) return noisy;
    let pairs = 0;
    for (const first of singles) {
      const latest = (part: Subexpression): Subexpression => (part === one ? first.revision : this.#latest(part));
      for (const { kind, forms } of this.#candidates(parts, first.forms, latest)) {
        if (kind === first.kind) continue;
        if (pairs++ === MAX_PAIRS) return undefined;
        const pair = await probed({ kind: first.kind, forms: new Map([...first.forms, ...forms]) });
        if (agrees(pair)) return pair;
      }
    }
    return undefined;
  }

  /** Each excuse offers its forms one by one, and then for all parts at once. They build on the forms in `base`. */
  *#candidates(
    parts: readonly Subexpression[],
    base: Forms = new Map(),
    latest = (part: Subexpression): Subexpression => this.#latest(part),
  ): Generator<Candidate> {
    for (const { kind, forms: formsOf } of EXCUSES) {
      const firsts = new Map<Subexpression, string>();
      for (const part of parts) {
        const current = {
          ...latest(part),
          template: base.get(part) ?? this.#forms.get(part) ?? part.template,
        };
        for (const template of formsOf?.(current, this.#circumstances) ?? []) {
          if (template === current.template) continue;
          if (!firsts.has(part)) firsts.set(part, template);
          yield { kind, forms: new Map([[part, template]]) };
        }
      }
      if (firsts.size > 1) yield { kind, forms: firsts };
    }
    for (const part of parts) yield* [this.#unsubstituted.get(part) ?? []].flat();
  }
}
