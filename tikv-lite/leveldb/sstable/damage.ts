/** Damage in an SSTable. It stops the store, so nothing counts as damage but a failed check of bytes that were read twice. */

export class DamagedTableError extends RangeError {
  /** The file name, or '' where the code that found the damage does not know it. */
  readonly table: string;

  constructor(problem: string, table = '') {
    super(problem);
    this.table = table;
  }
}

/** Describes the damage that a parser has found. Rethrows any other error, such as a stack overflow. */
export function describeCorruption(error: unknown): string {
  if (error instanceof DamagedTableError) return error.message;
  throw error;
}

/** Repeats a read that finds damage, because the fault may have been in the transfer and not in the file. */
export async function confirmingDamage<T>(read: () => Promise<T>): Promise<T> {
  try {
    return await read();
  } catch (error) {
    if (!(error instanceof DamagedTableError)) throw error;
    return read();
  }
}
