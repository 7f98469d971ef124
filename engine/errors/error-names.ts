/** The symbolic names of MySQL's errors, such as ER_DUP_ENTRY. The table is large, so it is loaded on first use. */

export async function loadErrorNames(): Promise<Readonly<Record<number, string>>> {
  return (await import('./generated/error-names.ts')).ERROR_NAMES;
}
