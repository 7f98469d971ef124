/** The entry point of a SQL thread. An uncaught error ends the thread, and the store's thread replaces it. */

import { defined, parentThreadLink } from '../base/index.ts';
import { runSqlThread } from './threads/run-sql-thread.ts';

void runSqlThread(defined(parentThreadLink(), 'a SQL thread has a parent'));
