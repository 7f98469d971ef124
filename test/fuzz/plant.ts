/**
 * Runs the process with the planted fault whose number is in SHOAL_FUZZ_PLANT. Load it with `node --import plant.js …`.
 */

import { register } from 'node:module';

register('./plant-hooks.js', import.meta.url, { data: Number(process.env['SHOAL_FUZZ_PLANT']) });
