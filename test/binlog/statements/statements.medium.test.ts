/** Shoal writes what MySQL 9.7 writes for the same statements (`cases/`, filled by `rewrite.ts`). */

import { testStatementCases } from './statement-cases.ts';

testStatementCases({});
