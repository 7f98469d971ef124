/**
 * A diagnostics area, which holds one statement's errors, warnings and notes. SHOW WARNINGS lists them until the next
 * statement starts.
 */

import { detachString } from '../../base/index.ts';
import type { SqlWarning } from '../../engine/index.ts';

export interface DiagnosticCountsSnapshot {
  readonly kept: number;
  readonly warnings: number;
  readonly errors: number;
}

const ZERO_DIAGNOSTIC_COUNTS: DiagnosticCountsSnapshot = { kept: 0, warnings: 0, errors: 0 };

export class Diagnostics {
  warnings: SqlWarning[] = [];
  /** The total count, including those beyond max_error_count. */
  warningCount = 0;
  errorCount = 0;

  /** Counts a warning, and stores it if fewer than `maxKept` are stored. */
  add(warning: SqlWarning, maxKept: number): void {
    this.warningCount++;
    if (warning.level === 'Error') this.errorCount++;
    if (this.warnings.length < maxKept) this.warnings.push({ ...warning, message: detachString(warning.message) });
  }

  /** Appends the contents of another area. */
  addAll({ warnings, warningCount, errorCount }: Diagnostics, maxKept: number): void {
    this.warnings.push(...warnings.slice(0, Math.max(0, maxKept - this.warnings.length)));
    this.warningCount += warningCount;
    this.errorCount += errorCount;
  }

  /** Returns the current state, for `returnTo`. */
  mark(): DiagnosticCountsSnapshot {
    if (this.warningCount === 0) return ZERO_DIAGNOSTIC_COUNTS;
    return { kept: this.warnings.length, warnings: this.warningCount, errors: this.errorCount };
  }

  /** Discards the warnings added since the mark, before a part of the statement is retried. */
  returnTo({ kept, warnings, errors }: DiagnosticCountsSnapshot): void {
    this.warnings.length = kept;
    this.warningCount = warnings;
    this.errorCount = errors;
  }
}
