/** Formats numbers, sizes and times. An unknown value becomes a dash. */

type OptionalNumber = number | null | undefined;
export type Format = (value: OptionalNumber) => string;

function format(text: (value: number) => string): Format {
  return (value) => (value === null || value === undefined ? '–' : text(value));
}

function threeDigits(value: number): string {
  return value >= 100
    ? Math.round(value).toLocaleString('en-US')
    : String(Number(value.toPrecision(value < 1 ? 2 : 3)));
}

export const count = format((value) => Math.round(value).toLocaleString('en-US'));
export const decimal = format(threeDigits);
export const percent = format((share) => `${threeDigits(Math.round(share * 1000) / 10)}%`);

export const compactNumber = format((value) =>
  value < 10_000
    ? threeDigits(value)
    : value.toLocaleString('en-US', { notation: 'compact', maximumSignificantDigits: 3 }),
);

export const bytes = format((value) => {
  const unit = Math.min(4, Math.floor(Math.log2(Math.max(1, value)) / 10));
  return `${threeDigits(value / 1024 ** unit)} ${['B', 'KiB', 'MiB', 'GiB', 'TiB'][unit]}`;
});

export const duration = format((ms) => {
  if (ms < 1000) return `${threeDigits(ms)} ms`;
  const seconds = Math.floor(ms / 1000);
  if (seconds < 120) return `${seconds < 10 ? threeDigits(ms / 1000) : seconds} s`;
  if (seconds < 7200) return `${Math.floor(seconds / 60)} min`;
  return seconds < 172_800 ? `${Math.floor(seconds / 3600)} h` : `${Math.floor(seconds / 86_400)} days`;
});

export const seconds = format((value) => (value === 0 ? '0 s' : duration(value * 1000)));

export function clockTime(ms: number, withSeconds = true): string {
  return new Date(ms).toTimeString().slice(0, withSeconds ? 8 : 5);
}

/** Gives the date too, unless it is today. */
export const timestampText = format((ms) => {
  const date = new Date(ms);
  const isToday = date.toDateString() === new Date().toDateString();
  return isToday
    ? clockTime(ms)
    : `${date.toLocaleDateString('en-US', { month: 'short', day: 'numeric' })} ${clockTime(ms)}`;
});

/** Gives a time of the browser's clock with its age. */
export function ageText(ms: number): string {
  return `${timestampText(ms)}, ${duration(1000 * Math.max(1, Math.round((Date.now() - ms) / 1000)))} ago`;
}

export function plural(number: number, noun: string): string {
  return `${count(number)} ${noun}${number === 1 ? '' : 's'}`;
}

/** Removes the spaces and the quotes that make a digest hard to read. */
export function digestText(digest: string): string {
  return digest.replace(
    /`(\w+)`|(`(?:[^`]|``)*`)|(?<=[(.]) | (?=[,)]|\. )/g,
    (_match, name?: string, quoted?: string) => name ?? quoted ?? '',
  );
}
