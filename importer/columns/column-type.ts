/** Chooses the type of one column and the conversion of its values. No conversion changes a value. */

import { defined } from '../../base/index.ts';
import {
  type Cell,
  DEFAULT_NULLS,
  ImportError,
  isFreeText,
  quoteForMessage,
  type Settings,
  textOf,
} from '../reading.ts';
import { type DateOrder, ISO, parseDateTime, ZERO_DATE } from './dates.ts';
import { type DecimalMark, numberText, parseNumber } from './numbers.ts';
import {
  CANDIDATE_TYPE_BITS,
  type ColumnProfile,
  DATE,
  type ExampleCell,
  NUMBER_TYPE_MASK,
  PLAIN_NUMBER,
} from './profile.ts';

/** `literal` is text for a type that has no empty string, such as YEAR. */
export type Conversion = 'text' | 'literal' | 'json' | 'hex' | 'boolean' | 'time' | DecimalMark | DateOrder;

export interface ColumnType {
  readonly type: string;
  readonly conversion: Conversion;
}

/** What the choice for one column may use from the rest of the file. */
export interface ColumnContext {
  readonly settings: Settings;
  readonly notes: string[];
  /** The profiles of the columns that may show how the file writes numbers and dates. */
  readonly profiles: readonly ColumnProfile[];
  readonly isCommaSeparated: boolean;
  readonly isJson: boolean;
  /** False if so many columns are text that VARCHAR would exceed the row size. */
  readonly allowsVarchar: boolean;
}

const VARCHAR_CHARACTERS = 255;
/** A UTF-16 code unit takes at most three bytes in UTF-8. */
const TEXT_CHARACTERS = Math.floor(65_535 / 3);
/** FLOAT(p) with more bits than this is DOUBLE. */
const MAX_FLOAT_PRECISION_BITS = 24;
const BINARY_TYPE = /^(bit|(var)?binary|\w*blob|geom\w+|(multi)?(point|linestring|polygon))$/;

/** Returns whether a declared type takes values as they are written. */
export function isTextType(type: string | undefined): boolean {
  return /^\s*(\w*(char|text|binary|blob)|enum|set|json)/i.test(type ?? '');
}

export function describeExample({ line, text }: ExampleCell): string {
  return `${quoteForMessage(text)} on line ${line}`;
}

/** Chooses between two interpretations that both fit. Another column that fits only one of them decides. */
function resolveAmbiguousNotation<Choice extends DecimalMark | DateOrder>(
  name: string,
  profile: ColumnProfile,
  [first, second]: readonly [Choice, Choice],
  { settings, notes, profiles, isCommaSeparated }: ColumnContext,
): Choice {
  const both = CANDIDATE_TYPE_BITS[first] | CANDIDATE_TYPE_BITS[second];
  const { ambiguous } = profile.examples;
  if ((profile.fits & both) !== both) return (profile.fits & CANDIDATE_TYPE_BITS[second]) === 0 ? first : second;
  if (ambiguous === undefined) return first;
  const key = first === 'point' ? 'decimal' : 'dateOrder';
  const evident = [first, second].filter((choice) =>
    profiles.some(({ fits, count }) => count > 0 && fits === CANDIDATE_TYPE_BITS[choice]),
  );
  const isUsual = key === 'decimal' && isCommaSeparated && ambiguous.text.includes('.') && !evident.includes(second);
  const choice = evident.length === 1 ? evident[0] : isUsual ? first : undefined;
  if (choice === undefined) {
    const doubt = key === 'decimal' ? 'a decimal or a thousands separator' : 'the day or the month first';
    const remedy = `choose with ${settings.option(key, first)} or ${settings.option(key, second)}`;
    throw new ImportError(
      `${quoteForMessage(ambiguous.text)} in column ${quoteForMessage(name)} may have ${doubt}; ${remedy}`,
      ambiguous.line,
    );
  }
  const reason = evident.length === 1 ? 'like another column' : 'as is usual in comma-separated files';
  notes.push(
    `Column ${quoteForMessage(name)} has ambiguous values, such as ${describeExample(ambiguous)}. It was read as with ${settings.option(key, choice)}, ${reason}.`,
  );
  return choice;
}

function decimalMarkOf(name: string, profile: ColumnProfile, context: ColumnContext): DecimalMark {
  return resolveAmbiguousNotation(name, profile, ['point', 'comma'], context);
}

function dateOrderOf(name: string, profile: ColumnProfile, context: ColumnContext): DateOrder {
  const { settings, notes } = context;
  if (profile.hasOffset)
    notes.push(
      `The times in column ${quoteForMessage(name)} that have a UTC offset were converted to the session's time zone.`,
    );
  return settings.dateOrder ?? resolveAmbiguousNotation(name, profile, ['dmy', 'mdy'], context);
}

function textType(name: string, profile: ColumnProfile, { settings, notes, allowsVarchar }: ColumnContext): ColumnType {
  const { misfit, code, merged, shortYear, inexactJson, statedText, zeroDate } = profile.examples;
  const explain = (reason: string): unknown => notes.push(`Column ${quoteForMessage(name)} is text ${reason}.`);
  if (profile.hasJson && inexactJson !== undefined)
    explain(`because the JSON type would round ${describeExample(inexactJson)}`);
  else if (shortYear !== undefined)
    explain(
      `because ${describeExample(shortYear)} has no four-digit year. To read dates, use ${settings.option('dateOrder')}`,
    );
  else if (misfit !== undefined && 2 * profile.typedCount >= profile.count)
    explain(
      `because ${describeExample(misfit)} does not fit the other values. If it stands for a missing value, use ${settings.option('null')}`,
    );
  else if (misfit !== undefined && profile.amountCount + profile.typedCount === profile.count)
    explain(`because values such as ${describeExample(misfit)} are not plain numbers`);
  else if (misfit === undefined && code !== undefined)
    explain(`to keep values such as ${describeExample(code)} as they are written`);
  else if (misfit === undefined && merged !== undefined)
    explain(
      `to keep ${describeExample(merged)} distinct from ${quoteForMessage(merged.earlier)}. To read numbers, use ${settings.option('decimal')}`,
    );
  else if (misfit === undefined && statedText !== undefined)
    explain(
      `because the workbook stores values such as ${describeExample(statedText)} as text. To convert them, use ${settings.option('types')}`,
    );
  else if (misfit === undefined && zeroDate !== undefined)
    explain(
      `because ${describeExample(zeroDate)} is no date of the calendar. If it stands for a missing value, use ${settings.option('null')}`,
    );
  const { longest } = profile;
  const type =
    longest <= VARCHAR_CHARACTERS && allowsVarchar
      ? `VARCHAR(${VARCHAR_CHARACTERS})`
      : longest <= TEXT_CHARACTERS
        ? 'TEXT'
        : 'LONGTEXT';
  return { type, conversion: profile.hasJson ? 'json' : 'text' };
}

export function isText({ fits, count, examples }: ColumnProfile): boolean {
  return (
    fits === 0 ||
    count === 0 ||
    (examples.code ?? examples.merged ?? examples.statedText ?? examples.zeroDate) !== undefined
  );
}

/**
 * A file has one decimal separator. If two columns disagree, one of them holds something else, such as lists or version numbers. Returns
 * false if this column must stay text, and throws if the file does not show which one must.
 */
function agreesOnDecimalMark(
  name: string,
  { fits, count, commaCount }: ColumnProfile,
  { settings, notes, profiles, isCommaSeparated }: ColumnContext,
): boolean {
  if (fits !== CANDIDATE_TYPE_BITS.comma || settings.decimal !== undefined) return true;
  const [point, comma] = [settings.option('decimal', 'point'), settings.option('decimal', 'comma')];
  if (!profiles.some((other) => other.fits === CANDIDATE_TYPE_BITS.point && !isText(other))) {
    if (isCommaSeparated && 2 * commaCount < count) {
      notes.push(
        `Column ${quoteForMessage(name)} is text because its few values with a comma may be lists. To read decimal commas, use ${comma}.`,
      );
      return false;
    }
    if (isCommaSeparated)
      notes.push(`Column ${quoteForMessage(name)} was read with decimal commas. To keep it as text, use ${point}.`);
    return true;
  }
  if (!isCommaSeparated)
    throw new ImportError(
      `column ${quoteForMessage(name)} seems to have decimal commas, and another column decimal points; choose with ${point} or ${comma}`,
    );
  notes.push(
    `Column ${quoteForMessage(name)} is text because another column has decimal points. If it has decimal commas, give it a numeric type with ${settings.option('types')}.`,
  );
  return false;
}

export function inferredType(name: string, profile: ColumnProfile, context: ColumnContext): ColumnType {
  const { fits, hasJson, hasTime, decimals, examples } = profile;
  if (hasJson && examples.inexactJson === undefined) return { type: 'JSON', conversion: 'json' };
  if (isText(profile) || !agreesOnDecimalMark(name, profile, context)) return textType(name, profile, context);
  const precision = decimals === 0 ? '' : '(6)';
  if (fits === CANDIDATE_TYPE_BITS.boolean) return { type: 'BOOLEAN', conversion: 'boolean' };
  if (fits === CANDIDATE_TYPE_BITS.time) return { type: `TIME${precision}`, conversion: 'time' };
  if ((fits & DATE) !== 0)
    return { type: hasTime ? `DATETIME${precision}` : 'DATE', conversion: dateOrderOf(name, profile, context) };
  const conversion = decimalMarkOf(name, profile, context);
  const { type } = profile.numbers[conversion];
  return type === undefined ? textType(name, profile, context) : { type, conversion };
}

/** Checks the values against a type that the user or an existing table gives. The server would round them without an error. */
export function declaredType(name: string, type: string, profile: ColumnProfile, context: ColumnContext): ColumnType {
  const [, base = '', first = '0', second] =
    /^\s*(\w*)\s*(?:\(\s*(\d+)\s*(?:,\s*(\d+))?)?/.exec(type.toLowerCase()) ?? [];
  const { fits, count, examples } = profile;
  const refuse = (example: ExampleCell | undefined, problem: string): never => {
    const value = example === undefined ? 'the values' : quoteForMessage(example.text);
    throw new ImportError(
      `column ${quoteForMessage(name)} has the type ${type}, which ${problem} ${value}`,
      example?.line,
    );
  };
  const require = (kinds: number): void => {
    if ((fits & kinds) === 0) refuse(examples.misfit, 'cannot hold');
  };
  const note = (example: ExampleCell | undefined, effect: string): void => {
    if (example !== undefined)
      context.notes.push(
        `Column ${quoteForMessage(name)} has the type ${type}, so values such as ${describeExample(example)} ${effect}.`,
      );
  };
  if ((BINARY_TYPE.test(base) || base === 'vector') && examples.hex !== undefined && examples.notHex === undefined) {
    // The server decodes them in a SET clause, which a statement that creates its table cannot have.
    if (context.settings.append !== true)
      refuse(examples.hex, `needs an existing table and ${context.settings.option('append', true)} to decode`);
    note(examples.hex, 'were read as hexadecimal bytes');
    return { type, conversion: 'hex' };
  }
  if (BINARY_TYPE.test(base)) note(examples.hex, 'were stored as characters, like the values that are not hexadecimal');
  if (base === 'json') note(examples.inexactJson, 'may have been rounded');
  if (base === 'json') return { type, conversion: context.isJson ? 'json' : 'literal' };
  if (/^((tiny|small|medium|big)?int(eger)?|bool(ean)?|dec(imal)?|numeric|float|double|real)$/.test(base)) {
    if (fits === CANDIDATE_TYPE_BITS.boolean) return { type, conversion: 'boolean' };
    require(NUMBER_TYPE_MASK);
    const conversion = decimalMarkOf(name, profile, context);
    const isFloating = /^(float|double|real)$/.test(base);
    if ((second !== undefined || !isFloating) && profile.numbers[conversion].neededScale > Number(second ?? 0))
      refuse(examples.finest, 'would round');
    const isSingle = base === 'float' && (second !== undefined || Number(first) <= MAX_FLOAT_PRECISION_BITS);
    const rounded = profile.rounded[conversion][isSingle ? 'float' : 'double'];
    if (isFloating && rounded !== undefined) refuse(rounded, 'would round');
    note(examples.code, 'lost their leading zeros or plus sign');
    return { type, conversion };
  }
  if (/^(date|datetime|timestamp|time)$/.test(base)) {
    if (examples.shortYear !== undefined)
      refuse(examples.shortYear, `needs ${context.settings.option('dateOrder')} to read`);
    // In a column that is declared as TIME, 12:30 is a time of day, and the server checks the values.
    if (base === 'time' && fits === 0) return { type, conversion: 'time' };
    require(base === 'time' ? CANDIDATE_TYPE_BITS.time : DATE);
    if (base === 'date' && examples.timeOfDay !== undefined) refuse(examples.timeOfDay, 'would lose the time of');
    if (profile.decimals > Number(first)) refuse(examples.finest, 'would round');
    note(examples.zeroDate, 'were stored although they are no dates of the calendar');
    return { type, conversion: base === 'time' ? 'time' : dateOrderOf(name, profile, context) };
  }
  if (base === 'bit' && count > 0) refuse(undefined, 'cannot be filled from text, so it cannot hold');
  const hasNoEmptyString = /^(year|vector)$/.test(base) || (BINARY_TYPE.test(base) && !isTextType(base));
  return { type, conversion: hasNoEmptyString ? 'literal' : 'text' };
}

/** Returns the function that gives the text of a value in MySQL's notation, or null for a missing value. */
export function cellConverter(
  conversion: Conversion,
  profile: ColumnProfile,
  settings: Settings,
): (cell: NonNullable<Cell>) => string | null {
  if (conversion === 'text') return textOf;
  if (conversion === 'literal' || conversion === 'hex') {
    const start = conversion === 'hex' ? '0x'.length : 0;
    return (cell) => (DEFAULT_NULLS.includes(textOf(cell)) ? null : textOf(cell).slice(start));
  }
  if (conversion === 'json')
    return (cell) => (typeof cell !== 'string' && cell.kind === 'string' ? JSON.stringify(cell.text) : textOf(cell));
  return (cell) => {
    const text = textOf(cell);
    if (profile.isMissing(text)) return null;
    if (conversion === 'time') return text;
    if (conversion === 'boolean') return text.toLowerCase() === 'true' ? '1' : '0';
    if (conversion === 'point' || conversion === 'comma') {
      if (!isFreeText(cell) || (conversion === 'point' && PLAIN_NUMBER.test(text))) return text;
      return numberText(defined(parseNumber(text, conversion), 'the profile has seen every number'));
    }
    if (ISO.test(text) || ZERO_DATE.test(text)) return text;
    return defined(parseDateTime(text, conversion, settings.dateOrder !== undefined), 'the profile has seen every date')
      .text;
  };
}
