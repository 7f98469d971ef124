/** The statement logs of a server with several threads. The first thread writes the files, and the others send it their entries. */

import { type Remote, recoverWith, type ThreadLink } from '../../base/index.ts';
import { MAX_UNWRITTEN_LOG_BYTES } from '../session/monitoring/limits.ts';
import type { LogSink } from '../session/monitoring/logs/log-file.ts';
import type { ServerLogs } from '../session/monitoring/logs/server-logs.ts';

const serviceOf = (file: number): string => `log ${file}`;

export function serveLogFiles(link: ThreadLink, { files }: ServerLogs): void {
  for (const [number, file] of files.entries()) link.serve(serviceOf(number), file);
}

export class SharedLogFile implements LogSink {
  lost = 0;
  readonly #file: Remote<LogSink>;
  #unsentBytes = 0;

  constructor(link: ThreadLink, number: number) {
    this.#file = link.remote<LogSink>(serviceOf(number));
  }

  append(entry: string): void {
    if (this.#unsentBytes > MAX_UNWRITTEN_LOG_BYTES) {
      this.lost++;
      return;
    }
    this.#unsentBytes += entry.length;
    void this.#file
      .append(entry)
      .catch(recoverWith(() => this.lost++))
      .then(() => (this.#unsentBytes -= entry.length));
  }

  flush(): Promise<void> {
    return this.#file.flush();
  }

  reopen(): Promise<void> {
    return this.#file.reopen();
  }

  clear(): Promise<void> {
    return this.#file.clear();
  }

  lines(maxBytes: number): Promise<string[]> {
    return this.#file.lines(maxBytes);
  }

  records<Entry>(maxBytes: number): Promise<Entry[]> {
    return this.#file.records(maxBytes) as Promise<Entry[]>;
  }
}
