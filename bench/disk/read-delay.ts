/** Imitates the read latency of a network disk, with a library for LD_PRELOAD. It needs Linux and a C compiler. */

import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** Every positioned read sleeps first, for as many microseconds as the control file has bytes. Reads may overlap freely. */
const SOURCE = `
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

ssize_t pread(int file, void *buffer, size_t bytes, off_t offset) {
  struct stat control;
  if (stat(CONTROL_FILE, &control) == 0 && control.st_size > 0) usleep(control.st_size);
  return syscall(SYS_pread64, file, buffer, bytes, offset);
}

extern __typeof(pread) pread64 __attribute__((alias("pread")));
`;

/** The processes that `work` starts have the delay that it sets, which is 0 at first. */
export async function withReadDelay<T>(work: (setDelayMs: (delayMs: number) => void) => Promise<T>): Promise<T> {
  const folder = mkdtempSync(join(tmpdir(), 'shoal-read-delay-'));
  const [library, control] = [join(folder, 'delay.so'), join(folder, 'control')];
  const { LD_PRELOAD: preloaded = '' } = process.env;
  try {
    const flags = ['-shared', '-fPIC', `-DCONTROL_FILE=${JSON.stringify(control)}`, '-o', library, '-x', 'c', '-'];
    execFileSync('cc', flags, { input: SOURCE });
    process.env['LD_PRELOAD'] = `${library} ${preloaded}`;
    return await work((delayMs) => writeFileSync(control, Buffer.alloc(Math.round(1000 * delayMs))));
  } finally {
    process.env['LD_PRELOAD'] = preloaded;
    rmSync(folder, { recursive: true, force: true });
  }
}
