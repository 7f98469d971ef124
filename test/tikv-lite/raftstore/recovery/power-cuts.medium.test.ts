import { test } from 'node:test';
import { checkPowerCuts } from './power-cuts.ts';

test('a power cut after a random file operation loses no row and is not taken for damage', (context) =>
  checkPowerCuts(context, 0.02));
