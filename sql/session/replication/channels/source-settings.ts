/** The options of CHANGE REPLICATION SOURCE TO that a channel stores, with their defaults and their validation. */

import type { TlsClientOptions } from '../../../../base/index.ts';
import { sqlErrors } from '../../../../engine/index.ts';
import type { ReplicationOption } from '../../../../parser/index.ts';
import { MAX_HEARTBEAT_SECONDS } from '../limits.ts';

export const DEFAULT_SOURCE = {
  SOURCE_HOST: '',
  SOURCE_PORT: 3306,
  SOURCE_USER: '',
  SOURCE_PASSWORD: '',
  SOURCE_AUTO_POSITION: 0,
  SOURCE_CONNECT_RETRY: 60,
  /** 0 means no limit. */
  SOURCE_RETRY_COUNT: 86_400,
  /** A negative value stands for half of replica_net_timeout. */
  SOURCE_HEARTBEAT_PERIOD: -1,
  SOURCE_DELAY: 0,
  SOURCE_SSL: 0,
  SOURCE_SSL_CA: '',
  SOURCE_SSL_CERT: '',
  SOURCE_SSL_KEY: '',
  SOURCE_SSL_CRL: '',
  SOURCE_SSL_CIPHER: '',
  SOURCE_SSL_VERIFY_SERVER_CERT: 0,
  SOURCE_TLS_VERSION: '',
  SOURCE_TLS_CIPHERSUITES: '',
  SOURCE_PUBLIC_KEY_PATH: '',
  GET_SOURCE_PUBLIC_KEY: 0,
  IGNORE_SERVER_IDS: [] as readonly number[],
};

export type SourceSettings = Readonly<typeof DEFAULT_SOURCE>;

/** The options that Shoal does not store, each with the values that describe what it does anyway. */
const FIXED_OPTION_VALUES: Readonly<Record<string, RegExp>> = {
  SOURCE_BIND: /^$/,
  NETWORK_NAMESPACE: /^$/,
  SOURCE_SSL_CAPATH: /^$/,
  SOURCE_SSL_CRLPATH: /^$/,
  PRIVILEGE_CHECKS_USER: /^$/,
  SOURCE_COMPRESSION_ALGORITHMS: /uncompressed|^$/i,
  SOURCE_ZSTD_COMPRESSION_LEVEL: /^/,
  SOURCE_CONNECTION_AUTO_FAILOVER: /^0$/,
  GTID_ONLY: /^0$/,
  REQUIRE_ROW_FORMAT: /^[01]$/,
  REQUIRE_TABLE_PRIMARY_KEY_CHECK: /^(STREAM|OFF)$/,
  ASSIGN_GTIDS_TO_ANONYMOUS_TRANSACTIONS: /^(OFF|LOCAL)$/,
};

const BOOLEAN_OPTIONS = /^(SOURCE_AUTO_POSITION|SOURCE_SSL|SOURCE_SSL_VERIFY_SERVER_CERT|GET_SOURCE_PUBLIC_KEY)$/;
const MAX_NUMERIC_OPTION = 2 ** 31 - 1;
const MAX_PORT = 65_535;
const MAX_TEXT_CHARACTERS = 512;

/** Returns the settings with the options applied. The position options are left to the caller. */
export function withOptions(settings: SourceSettings, options: readonly ReplicationOption[]): SourceSettings {
  const changed: Record<string, ReplicationOption['value']> = { ...settings };
  for (const { name, value } of options) {
    if (name in DEFAULT_SOURCE) changed[name] = validateOptionValue(name, value);
    else if (!name.startsWith('SOURCE_LOG_') && FIXED_OPTION_VALUES[name]?.test(String(value)) !== true) {
      throw sqlErrors.notSupportedYet(`CHANGE REPLICATION SOURCE TO ${name}`);
    }
  }
  return changed as SourceSettings;
}

/** No error may quote the value, which can be a password. */
function validateOptionValue(name: string, value: ReplicationOption['value']): ReplicationOption['value'] {
  if (BOOLEAN_OPTIONS.test(name)) return Number(value !== 0);
  if (name === 'SOURCE_HEARTBEAT_PERIOD' && Number(value) > MAX_HEARTBEAT_SECONDS) {
    throw sqlErrors.heartbeatOutOfRange(MAX_HEARTBEAT_SECONDS);
  }
  if (name === 'SOURCE_TLS_VERSION') tlsRange(String(value));
  const isValid =
    typeof value === 'string'
      ? value.length <= MAX_TEXT_CHARACTERS && !/[\0\n]/.test(value) && (value !== '' || name !== 'SOURCE_HOST')
      : typeof value !== 'number' || value <= (name === 'SOURCE_PORT' ? MAX_PORT : MAX_NUMERIC_OPTION);
  if (!isValid) throw sqlErrors.wrongArguments(name);
  return value;
}

/** Parses SOURCE_TLS_VERSION. Throws error 1210. */
export function tlsRange(list: string): Pick<TlsClientOptions, 'minVersion' | 'maxVersion'> {
  const names = list === '' ? ['tlsv1.2', 'tlsv1.3'] : list.toLowerCase().split(/\s*,\s*/);
  const [hasOlder, hasNewer] = [names.includes('tlsv1.2'), names.includes('tlsv1.3')];
  if (!hasOlder && !hasNewer) throw sqlErrors.wrongArguments('SOURCE_TLS_VERSION');
  return { minVersion: hasOlder ? 'TLSv1.2' : 'TLSv1.3', maxVersion: hasNewer ? 'TLSv1.3' : 'TLSv1.2' };
}

export function heartbeatSeconds(
  { SOURCE_HEARTBEAT_PERIOD: period }: SourceSettings,
  netTimeoutSeconds: number,
): number {
  return period < 0 ? netTimeoutSeconds / 2 : period;
}
