/** V8 copies shorter parts by itself. */
const SHORTEST_SHARED = 13;
/** Longer texts count for enough wherever they are kept. */
const LONGEST_COPIED = 1 << 18;

/** The same text, for those who keep it: a part that was cut out of a long one keeps all of that in memory. */
export function ownText(text: string): string {
  return text.length < SHORTEST_SHARED || text.length > LONGEST_COPIED ? text : ` ${text}`.slice(1);
}
