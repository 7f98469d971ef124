/** The names of the shell's output formats. They are apart from the formats, so that `--help` loads no more than this. */

export const FORMATS = ['table', 'vertical', 'tsv', 'csv', 'json', 'jsonl', 'markdown'] as const;

export type Format = (typeof FORMATS)[number];
