/** Generates repeatable text for posts and issues, with line breaks and a few characters outside ASCII. */

const WORDS = `the of and a to in is that it was for on are as with they at be this from have or by one had not but what
all were when we there can an your which their said if will each about how up out them then many some so these would other
into has more two like see time could make than first been its now people over only way find use water long little very
after called just where most know harbor current morning weather journey kitchen garden market library mountain river
window evening village recipe history season bridge island museum station letter café naïve it’s`.split(/\s+/);

/** Returns `count` paragraphs of about 450 characters. The same seed gives the same text. */
export function paragraphs(seed: number, count: number): readonly string[] {
  let state = seed + 1;
  const word = (): string => {
    state = (state * 48_271) % 0x7fff_ffff;
    return WORDS[state % WORDS.length] as string;
  };
  const sentence = (): string => `The ${Array.from({ length: 14 }, word).join(' ')}.`;
  return Array.from({ length: count }, () => Array.from({ length: 6 }, sentence).join(' '));
}

/** Rare words for searches. None of them occurs in `paragraphs`. */
const TOPICS = ['anchovy', 'barracuda', 'capelin', 'dorado', 'flounder', 'grouper', 'haddock', 'mackerel', 'pilchard'];
export const TOPIC_COUNT = TOPICS.length;

export function topic(number: number): string {
  return TOPICS[number % TOPIC_COUNT] as string;
}
