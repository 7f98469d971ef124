import { test } from 'node:test';
import { checkPowerCuts } from './power-cuts.ts';

test('a power cut after every file operation loses no row and is not taken for damage', (context) =>
  checkPowerCuts(context, 1));
