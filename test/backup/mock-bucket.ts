/** A small S3 imitation on loopback, for behaviour that a real store cannot be made to show on demand. */

import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingHttpHeaders, type RequestListener } from 'node:http';
import { createServer as createSecureServer, type ServerOptions } from 'node:https';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import type { TestContext } from 'node:test';

export interface MockRequest {
  readonly method: string;
  readonly url: URL;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

export type MockResponse = readonly [
  status: number,
  body?: string | Buffer,
  headers?: Readonly<Record<string, string>>,
];

export function refusal(status: number, code: string): MockResponse {
  return [status, `<Error><Code>${code}</Code></Error>`];
}

/** Returns the URL of a server that ends with the test. */
export async function serve(
  t: TestContext,
  respond: (request: MockRequest) => MockResponse,
  tls?: ServerOptions,
): Promise<string> {
  const listener: RequestListener = (request, response) => {
    void buffer(request).then((body) => {
      const { method = '', headers } = request;
      const [status, text = '', more] = respond({
        method,
        url: new URL(request.url ?? '', 'http://mock'),
        headers,
        body,
      });
      const etag = `"${createHash('md5').update(body).digest('hex')}"`;
      response.writeHead(status, { etag, 'content-length': Buffer.byteLength(text), ...more }).end(text);
    });
  };
  const server = tls === undefined ? createServer(listener) : createSecureServer(tls, listener);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => void server.close().closeAllConnections());
  return `${tls === undefined ? 'http' : 'https'}://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

export class MockBucket {
  readonly objects = new Map<string, Buffer>();
  readonly parts: Buffer[] = [];

  respond({ method, url, headers, body }: MockRequest): MockResponse {
    const key = decodeURIComponent(url.pathname.replace(/^\/[^/]+\//, ''));
    const query = url.searchParams;
    if (query.has('list-type')) return this.#list(query.get('prefix') ?? '', query.has('delimiter'));
    if (query.has('uploads'))
      return [200, method === 'POST' ? '<Result><UploadId>1</UploadId></Result>' : '<Result></Result>'];
    if (query.has('partNumber')) this.parts[Number(query.get('partNumber')) - 1] = body;
    else if (method === 'POST') {
      this.objects.set(key, Buffer.concat(this.parts));
      return [200, '<CompleteMultipartUploadResult><ETag>1</ETag></CompleteMultipartUploadResult>'];
    } else if (method === 'PUT') this.objects.set(key, body);
    else if (method === 'DELETE') this.objects.delete(key);
    else {
      const object = this.objects.get(key);
      const [from, to = 0] = headers.range?.match(/\d+/g)?.map(Number) ?? [];
      if (object === undefined) return refusal(404, 'NoSuchKey');
      return from === undefined ? [200, object] : [206, object.subarray(from, to + 1)];
    }
    return [200];
  }

  #list(prefix: string, isDelimited: boolean): MockResponse {
    const entries = new Set<string>();
    for (const key of [...this.objects.keys()].filter((each) => each.startsWith(prefix)).sort()) {
      const slash = isDelimited ? key.indexOf('/', prefix.length) : -1;
      if (slash >= 0) entries.add(`<CommonPrefixes><Prefix>${key.slice(0, slash + 1)}</Prefix></CommonPrefixes>`);
      else entries.add(`<Contents><Key>${key}</Key><Size>${this.objects.get(key)?.length}</Size></Contents>`);
    }
    return [200, `<Result><IsTruncated>false</IsTruncated>${[...entries].join('')}</Result>`];
  }
}
