/** Wraps an engine so that its scans, writes and flushes wait while the machine's disk hangs. */

import type { KvEngine, KvReader } from '../../../tikv-lite/kv/kv-engine.ts';
import type { SimulatedDisk } from '../env/simulated-disk.ts';

/** A result is taken at once, as a real engine takes its snapshot, and only delivered late. */
export function hangingWith(disk: SimulatedDisk, engine: KvEngine): KvEngine {
  const scanOf =
    (reader: Pick<KvReader, 'scan'>): KvReader['scan'] =>
    (...args) => {
      const pairs = reader.scan(...args);
      return disk.untilResponsive('read')?.then(() => pairs) ?? pairs;
    };
  const late = (done: Promise<void>): Promise<void> => {
    const responsive = disk.untilResponsive('write');
    return responsive === undefined ? done : Promise.allSettled([done, responsive]).then(() => done);
  };
  return overriding(engine, {
    scan: scanOf(engine),
    snapshot: () => {
      const snapshot = engine.snapshot();
      return overriding(snapshot, { scan: scanOf(snapshot) });
    },
    write: (...args) => late(engine.write(...args)),
    flush: () => late(engine.flush()),
  });
}

/** Leaves `inner` as it is, because the checks read it directly. */
function overriding<T extends object>(inner: T, members: Partial<T>): T {
  return new Proxy(inner, {
    get(_, name) {
      const member = members[name as keyof T] ?? inner[name as keyof T];
      return typeof member === 'function' ? member.bind(inner) : member;
    },
  });
}
