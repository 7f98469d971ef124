/**
 * The certificate revocation lists (CRLs) that ssl_crl and ssl_crlpath name. While the named lists have never been read,
 * as after a start or on a gateway that lacks the file, no client certificate is accepted.
 */

import { join, resolve } from 'node:path';
import { createSecureContext } from 'node:tls';
import {
  ConfigError,
  type Disk,
  isBug,
  messageOf,
  type OutsideFiles,
  reportIfBug,
  runtime,
  withResource,
} from '../../base/index.ts';
import type { TlsCredentials } from '../../sql/index.ts';

const PEM_CRL = /-----BEGIN X509 CRL-----[^-]+-----END X509 CRL-----/g;
/** OpenSSL's names for the lists in a directory, and the usual ones. */
const CRL_FILE_NAME = /\.(r\d+|crl|pem)$/;
const MAX_FILE_BYTES = 16 * 1024 * 1024;
const MAX_FILES = 256;

export interface RevocationPaths {
  readonly ssl_crl?: string;
  readonly ssl_crlpath?: string;
}

export class RevocationLists {
  readonly #disk: Disk;
  readonly #files: OutsideFiles;
  /** Relative paths start here. */
  readonly #directory: string;
  /** The paths that were tried last, as JSON. */
  #paths = '';
  /** Each list in PEM format. Undefined if the paths could not be read. */
  #lists: readonly string[] | undefined = [];
  /** The server creates a new TLS context whenever it gets another object. */
  #credentials = new WeakMap<TlsCredentials, TlsCredentials>();
  /** Reloads run one at a time, so that older lists never replace newer ones. */
  #lastReload: Promise<unknown> = Promise.resolve();

  constructor(disk: Disk, files: OutsideFiles, directory: string) {
    this.#disk = disk;
    this.#files = files;
    this.#directory = directory;
  }

  addTo(credentials: TlsCredentials): TlsCredentials {
    if (this.#lists?.length === 0) return credentials;
    const change = this.#lists === undefined ? { authority: undefined } : { revocationLists: this.#lists };
    const combined = this.#credentials.get(credentials) ?? { ...credentials, ...change };
    this.#credentials.set(credentials, combined);
    return combined;
  }

  /** Rejects with ConfigError if the files cannot be used. Lists that were read from the same paths then stay in use. */
  reload(currentPaths: () => RevocationPaths): Promise<void> {
    const reloaded = this.#lastReload.then(() => this.#reload(currentPaths()));
    this.#lastReload = reloaded.catch(reportIfBug);
    return reloaded;
  }

  async #reload(paths: RevocationPaths): Promise<void> {
    try {
      this.#use(await this.read(paths));
    } catch (error) {
      if (JSON.stringify(paths) !== this.#paths) this.#use(undefined);
      if (this.#lists !== undefined || isBug(error)) throw error;
      throw new ConfigError(`${messageOf(error)}; no client certificate is accepted until it can be read`);
    } finally {
      this.#paths = JSON.stringify(paths);
    }
  }

  #use(lists: readonly string[] | undefined): void {
    if (lists?.join() === this.#lists?.join()) return;
    this.#lists = lists;
    this.#credentials = new WeakMap();
  }

  /** Rejects with ConfigError unless each path that is not empty has a valid list. */
  async read({ ssl_crl: file = '', ssl_crlpath: folder = '' }: RevocationPaths): Promise<readonly string[]> {
    return [
      ...(await this.#listsAt(file, async (path) => [path])),
      ...(await this.#listsAt(folder, async (path) => {
        const names = (await this.#disk.list(path)).filter((name) => CRL_FILE_NAME.test(name));
        if (names.length > MAX_FILES) throw new ConfigError(`it has more than ${MAX_FILES} files`);
        return names.toSorted().map((name) => join(path, name));
      })),
    ];
  }

  async #listsAt(given: string, filesAt: (path: string) => Promise<readonly string[]>): Promise<readonly string[]> {
    if (given === '') return [];
    const path = resolve(this.#directory, given);
    try {
      if (runtime !== 'node') throw new ConfigError('only Node checks revocation lists');
      const lists = new Set<string>();
      for (const file of await filesAt(path))
        for (const list of (await this.#readText(file)).match(PEM_CRL) ?? []) lists.add(list);
      if (lists.size === 0) throw new ConfigError('it has no list in PEM format');
      const unknown = [...lists].filter((list) => this.#lists?.includes(list) !== true);
      if (unknown.length > 0) createSecureContext({ crl: unknown });
      return [...lists];
    } catch (error) {
      if (isBug(error)) throw error;
      throw new ConfigError(`the revocation list ${path} cannot be used: ${messageOf(error)}`);
    }
  }

  async #readText(path: string): Promise<string> {
    const real = await this.#files.realPath(path);
    const { kind, sizeBytes } = await this.#files.describe(real);
    if (kind !== 'regular' || sizeBytes > MAX_FILE_BYTES)
      throw new ConfigError(`${path} is not a file of at most 16 MB`);
    return withResource(await this.#files.openRandomAccess(real), async (file) =>
      Buffer.from(await file.read(0, sizeBytes)).toString('latin1'),
    );
  }
}
