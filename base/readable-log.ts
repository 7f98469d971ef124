/** Formats a log line for a terminal: `14:03:07 warn  message: cause (field value, …)`. */

const LEVELS: Readonly<Record<number, string>> = {
  10: 'trace',
  20: 'debug',
  30: 'info',
  40: 'warn',
  50: 'error',
  60: 'fatal',
};

interface LogLine {
  readonly time: string;
  readonly level: number;
  readonly msg?: string;
  readonly err?: { readonly message?: string };
  readonly error?: unknown;
}

/**
 * Escapes control characters. Log lines can contain text from clients, which must not move the cursor or change colors.
 */
function printable(text: string): string {
  return text.replace(
    /[\u0000-\u001f\u007f-\u009f]/g,
    (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}

function formatFieldValue(value: unknown): string {
  return printable(typeof value === 'string' ? value : JSON.stringify(value));
}

/** `json` is one line of pino's output. */
export function readableLine(json: string): string {
  const { time, level, msg = '', err, error, ...fields } = JSON.parse(json) as LogLine;
  const at = new Date(time).toTimeString().slice(0, 8);
  const cause = err?.message ?? error;
  const why = cause === undefined ? '' : `: ${formatFieldValue(cause)}`;
  const others = Object.entries(fields).map(([name, value]) => `${name} ${formatFieldValue(value)}`);
  const details = others.length === 0 ? '' : ` (${others.join(', ')})`;
  return `${at} ${(LEVELS[level] ?? String(level)).padEnd(5)} ${printable(msg)}${why}${details}\n`;
}
