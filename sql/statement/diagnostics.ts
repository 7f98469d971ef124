/** A diagnostics area: what one statement had to say. SHOW WARNINGS lists it until the next one begins. */

import { detachString } from '../../base/index.ts';
import type { SqlWarning } from '../../engine/index.ts';

export interface DiagnosticsMark {
  readonly kept: number;
  readonly warnings: number;
  readonly errors: number;
}

const NOTHING_SAID: DiagnosticsMark = { kept: 0, warnings: 0, errors: 0 };

export class Diagnostics {
  warnings: SqlWarning[] = [];
  /** All of them, also those beyond max_error_count. */
  warningCount = 0;
  errorCount = 0;

  /** Keeps `maxKept` of them at most. */
  add(warning: SqlWarning, maxKept: number): void {
    this.warningCount++;
    if (warning.level === 'Error') this.errorCount++;
    if (this.warnings.length < maxKept) this.warnings.push({ ...warning, message: detachString(warning.message) });
  }

  /** What another area says, behind what this one does. */
  addAll({ warnings, warningCount, errorCount }: Diagnostics, maxKept: number): void {
    this.warnings.push(...warnings.slice(0, Math.max(0, maxKept - this.warnings.length)));
    this.warningCount += warningCount;
    this.errorCount += errorCount;
  }

  /** For `returnTo`. */
  mark(): DiagnosticsMark {
    if (this.warningCount === 0) return NOTHING_SAID;
    return { kept: this.warnings.length, warnings: this.warningCount, errors: this.errorCount };
  }

  /** A part of the statement is done again: what it had said is forgotten. */
  returnTo({ kept, warnings, errors }: DiagnosticsMark): void {
    this.warnings.length = kept;
    this.warningCount = warnings;
    this.errorCount = errors;
  }
}
