/** The statement cases give MySQL's events also if the change feed has no statement order, as on TiKV. */

import { testStatementCases } from './statement-cases.ts';

testStatementCases({ hasOrderRecords: true });
