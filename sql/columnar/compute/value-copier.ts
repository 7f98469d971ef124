/** Copies values out of the blocks of a replica, into a list of the same kind. */

import type { MemoryTracker } from '../../../engine/index.ts';
import { ValueList, type ValuePool } from './form.ts';
import { JsonDocumentPool } from './json/documents.ts';
import { TextList, TextPool } from './text/text-pool.ts';
import { WideNumberList, WidePool } from './wide/wide-pool.ts';

/** `sample` is any id that has a value. */
export function copierOf(
  values: ValuePool,
  sample: number,
  memory: MemoryTracker,
): { list: ValuePool; add: (id: number) => number } {
  if (values instanceof JsonDocumentPool) {
    const { list, add } = copierOf(values.encoded, sample, memory);
    return { list: new JsonDocumentPool(list as TextPool), add };
  }
  if (values instanceof TextPool) {
    const list = new TextList(values.chunkOf(sample).encoding === 'binary', memory);
    const add = (id: number): number => {
      const run = values.chunkOf(id);
      return list.append(run, id - run.first);
    };
    return { list, add };
  }
  if (values instanceof WidePool) {
    const list = Object.assign(new WideNumberList(values, memory), {
      topLeast: values.topLeast,
      topGreatest: values.topGreatest,
    });
    const add = (id: number): number => {
      const copy = list.add();
      for (let k = 0; k < list.limbCount; k++) list.limbs[copy * list.limbCount + k] = values.limb(id, k);
      return copy;
    };
    return { list, add };
  }
  const list = new ValueList(false, memory);
  return { list, add: (id) => list.add(values.at(id)) };
}
