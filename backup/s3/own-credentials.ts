/** Finds the AWS credentials of this process, and classifies the failures of their sources. */

import { type Env, messageOf, type Network } from '../../base/index.ts';
import { BackupError } from '../target.ts';
import { httpsRouteTo } from './https-route.ts';
import type { S3Credentials, S3Location } from './s3-location.ts';

export interface FoundCredentials {
  readonly credentials: S3Credentials;
  /** Wall-clock time; absent where the source does not say. */
  readonly expiresMs?: number;
}

/** A source could not be reached or is overloaded, so another attempt may succeed. */
export class SourceUnavailableError extends BackupError {}

/** The fields by which the errors of AWS's SDK differ. */
interface SdkError {
  readonly name: string;
  readonly message: string;
  readonly $metadata?: { readonly httpStatusCode?: number };
}

/** The container provider reports a failed request only in its message. */
const UNAVAILABLE_ENDPOINT = /status: (5\d\d|429)|\bE(CONN|HOST|NET|PIPE|TIMEDOUT|AI_AGAIN)|Timeout|socket hang up/;

/** Returns undefined where no source is configured. Throws BackupError where one is configured but fails. */
export async function findCredentials(
  { disk, network }: Pick<Env, 'disk' | 'network'>,
  { region, variables }: S3Location,
): Promise<FoundCredentials | undefined> {
  const fetch: Network['fetch'] = async (url, request, timeoutMs) => {
    const route = await httpsRouteTo(url, disk, variables);
    return network.fetch(url, request, timeoutMs, route).catch((error: unknown) => {
      const { name, cause } = error as { readonly name: string; readonly cause?: { readonly code?: string } };
      throw new SourceUnavailableError(`${new URL(url).host} cannot be reached: ${cause?.code ?? name}`);
    });
  };
  const found = await network.findAwsCredentials?.({ region, fetch }).catch((error: unknown) => {
    throw error instanceof BackupError ? error : failureOf(error as SdkError);
  });
  if (found === undefined) return undefined;
  const { accessKeyId, secretAccessKey, sessionToken, expiration } = found;
  return {
    credentials: { accessKeyId, secretAccessKey, ...(sessionToken && { sessionToken }) },
    ...(expiration && { expiresMs: expiration.getTime() }),
  };
}

function failureOf(error: SdkError): BackupError {
  // A parser's message quotes the response, which may hold secrets.
  const isUnreadable = error.name === 'SyntaxError' || /JSON|Deserialization/.test(error.message);
  if (isUnreadable) return new SourceUnavailableError('failed to get AWS credentials: the response is not valid');
  const status = error.$metadata?.httpStatusCode;
  const message = `failed to get AWS credentials: ${status === undefined ? '' : `status ${status} ${error.name}: `}${messageOf(error)}`;
  // STS sends status 400 if it cannot reach the identity provider.
  const isTransient =
    status === undefined
      ? UNAVAILABLE_ENDPOINT.test(error.message)
      : status >= 500 || status === 429 || error.name.startsWith('IDPCommunicationError');
  return isTransient ? new SourceUnavailableError(message) : new BackupError(message);
}
