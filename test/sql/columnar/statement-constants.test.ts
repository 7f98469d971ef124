/** Tests that the values that are constant during a statement stay out of the source text of its loops. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  DateTime,
  deriveEvaluation,
  type Expression,
  type FieldType,
  fieldTypes,
  findTimeZone,
} from '../../../engine/index.ts';
import { type Kernel, KernelState, KernelWriter } from '../../../sql/columnar/compute/kernel.ts';
import { type CompiledTerm, TermWriter } from '../../../sql/columnar/compute/term.ts';
import { PLAIN_EVALUATION } from '../../../sql/statement/sessionless-evaluation.ts';

function call(name: string, type: FieldType, ...args: Expression[]): Expression {
  return { kind: 'call', name, type, args };
}

/** Compiles `DATEDIFF(?, stamp) < days`. */
function kernelOf(today: DateTime, days: number, zoneName: string): Kernel {
  const zone = findTimeZone(zoneName)!;
  const evaluation = deriveEvaluation(PLAIN_EVALUATION, { parameters: [today], timeZone: zone });
  const [least, greatest] = [2020, 2025].map((year) => DateTime.of(year, 1, 1).date * 86_400) as [number, number];
  const stamp: CompiledTerm = {
    code: 'i',
    form: { kind: 'instant', digits: 0, zone },
    nullable: false,
    least,
    greatest,
  };
  const age = call(
    'datediff',
    fieldTypes.bigint(),
    { kind: 'parameter', index: 0, type: fieldTypes.date() },
    { kind: 'column', index: 0, name: 'stamp', type: fieldTypes.timestamp(0) },
  );
  const isRecent = call('<', fieldTypes.boolean(), age, { kind: 'constant', value: days, type: fieldTypes.bigint() });
  const writer = new KernelWriter(new KernelState(evaluation.memory));
  writer.line(new TermWriter(writer, [() => stamp], evaluation, 'filter').isTrueCode(isRecent));
  return writer.finish(false);
}

test('the compiled code of a filter is reused when only the date, a literal and the time zone change', () => {
  assert.equal(
    kernelOf(DateTime.of(2024, 5, 1), 7, 'Europe/Berlin'),
    kernelOf(DateTime.of(2025, 1, 9), 30, 'Asia/Tokyo'),
  );
});
