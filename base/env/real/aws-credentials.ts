/**
 * Finds the AWS credentials of this process with the providers of AWS's SDK. They read the environment and the files in
 * `~/.aws` themselves.
 *
 * The SDK's default chain is not used, because it ends with a request to EC2's instance metadata service, which only a
 * variable of the whole process can turn off. Here a source is contacted only if a variable or a profile names it.
 */

import { Readable } from 'node:stream';
import { fromEnv } from '@aws-sdk/credential-provider-env';
import { fromHttp } from '@aws-sdk/credential-provider-http';
import { fromIni } from '@aws-sdk/credential-provider-ini';
import { fromTokenFile } from '@aws-sdk/credential-provider-web-identity';
import type { AwsCredentials, AwsCredentialsRequest } from '../env.ts';

const TIMEOUT_MS = 10_000;

/** A request as the SDK's clients make it. */
interface SdkRequest {
  readonly method: string;
  readonly protocol: string;
  readonly hostname: string;
  readonly port?: number | undefined;
  readonly path: string;
  readonly query: Record<string, string>;
  readonly headers: Record<string, string>;
  readonly body?: string | undefined;
}

/** Sends the SDK's requests to STS and SSO through `fetch`. */
function requestHandlerOf(fetch: AwsCredentialsRequest['fetch']): object {
  return {
    async handle({ method, protocol, hostname, port, path, query, headers, body }: SdkRequest): Promise<object> {
      const url = new URL(`${protocol}//${hostname}${port === undefined ? '' : `:${port}`}${path}`);
      url.search = new URLSearchParams(query).toString();
      const response = await fetch(url, { method, headers, body: body ?? null }, TIMEOUT_MS);
      const bytes = Buffer.from(await response.arrayBuffer());
      const fields = Object.fromEntries(response.headers);
      return { response: { statusCode: response.status, headers: fields, body: Readable.from([bytes]) } };
    },
  };
}

export async function findAwsCredentials({
  region,
  fetch,
}: AwsCredentialsRequest): Promise<AwsCredentials | undefined> {
  const { env } = process;
  // The caller retries. The mode `auto` would ask the instance metadata service for the region.
  const clientConfig = { region, maxAttempts: 1, defaultsMode: 'standard', requestHandler: requestHandlerOf(fetch) };
  if (env['AWS_ACCESS_KEY_ID'] && env['AWS_SECRET_ACCESS_KEY']) return fromEnv()();
  if (env['AWS_WEB_IDENTITY_TOKEN_FILE'])
    return fromTokenFile({ clientConfig, roleSessionName: env['AWS_ROLE_SESSION_NAME'] || 'shoal-backup' })();
  try {
    return await fromIni({ clientConfig, ignoreCache: true })();
  } catch (error) {
    const hasNoProfile = (error as { readonly tryNextLink?: boolean }).tryNextLink === true;
    if (!hasNoProfile || env['AWS_PROFILE']) throw error;
  }
  const hasEndpoint = env['AWS_CONTAINER_CREDENTIALS_RELATIVE_URI'] || env['AWS_CONTAINER_CREDENTIALS_FULL_URI'];
  return hasEndpoint ? fromHttp({ timeout: TIMEOUT_MS, maxRetries: 0 })() : undefined;
}
