/** Returns the code of an error of Node, such as ENOENT, or ''. `instanceof Error` would be false inside Jest's VM context. */
export function systemCodeOf(error: unknown): string {
  return typeof error === 'object' && error !== null && 'code' in error ? String(error.code) : '';
}
