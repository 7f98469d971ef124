/** Copies values out of the blocks of a replica, into a list of the same kind. */

import type { MemoryTracker } from '../../../engine/index.ts';
import { type Places, ValueList } from './form.ts';
import { TextList, TextPlaces } from './text/text-places.ts';
import { WideList, WidePlaces } from './wide/wide-places.ts';

/** The estimated size of a value that is neither a string nor a number. */
const VALUE_BYTES = 128;

/** `sample` is any place that has a value. */
export function copierOf(
  values: Places,
  sample: number,
  memory: MemoryTracker,
): { list: Places; add: (place: number) => number } {
  if (values instanceof TextPlaces) {
    const list = new TextList(values.runOf(sample).encoding === 'binary', memory);
    const add = (place: number): number => {
      const run = values.runOf(place);
      return list.append(run, place - run.first);
    };
    return { list, add };
  }
  if (values instanceof WidePlaces) {
    const list = Object.assign(new WideList(values, memory), {
      topLeast: values.topLeast,
      topGreatest: values.topGreatest,
    });
    const add = (place: number): number => {
      const copy = list.add();
      for (let k = 0; k < list.limbCount; k++) list.limbs[copy * list.limbCount + k] = values.limb(place, k);
      return copy;
    };
    return { list, add };
  }
  const list = new ValueList();
  const add = (place: number): number => {
    memory.consume(VALUE_BYTES);
    return list.add(values.at(place));
  };
  return { list, add };
}
