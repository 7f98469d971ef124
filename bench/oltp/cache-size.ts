/** Gives Shoal and MySQL caches of the same size. */

export interface CacheSettings {
  /** Shoal's environment variables. */
  readonly environment: Readonly<Record<string, string>>;
  /** The options of mysqld. */
  readonly peerOptions: readonly string[];
}

/** Without `cacheMb`, both servers keep their default sizes. */
export function equalCaches(cacheMb: number | undefined): CacheSettings {
  if (cacheMb === undefined) return { environment: {}, peerOptions: [] };
  const blockMb = Math.ceil(cacheMb / 3);
  return {
    environment: { SHOAL_STORE_RANGE_CACHE_MB: String(cacheMb - blockMb), SHOAL_STORE_BLOCK_CACHE_MB: String(blockMb) },
    peerOptions: [`--innodb-buffer-pool-size=${cacheMb}M`],
  };
}
