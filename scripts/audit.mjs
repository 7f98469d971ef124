/**
 * `npm run audit`: asks the registry for advisories on the locked dependencies, and fails on those of high or critical
 * severity. It includes the development dependencies, because most of them are bundled into the release.
 */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';

/** Mirrors and proxies that serve only packages respond with one of these. */
const NO_ENDPOINT_STATUSES = [404, 405, 501];
const FAILING_SEVERITIES = ['high', 'critical'];

const { stdout, stderr } = spawnSync('npm audit --json --package-lock-only --include=dev', {
  cwd: join(import.meta.dirname, '..'),
  encoding: 'utf8',
  // On Windows, npm is a batch file.
  shell: true,
});
const report = stdout.startsWith('{') ? JSON.parse(stdout) : {};
if (NO_ENDPOINT_STATUSES.includes(report.statusCode)) {
  console.log(
    `skipped: the audit of dependencies, because the registry has no audit endpoint (status ${report.statusCode})`,
  );
} else if (report.vulnerabilities === undefined) {
  console.log(`the audit has failed: ${report.message ?? stderr}`);
  process.exitCode = 1;
} else {
  const found = Object.values(report.vulnerabilities);
  for (const { name, severity, via } of found) {
    const causes = via.map((cause) =>
      typeof cause === 'string' ? `through ${cause}` : `${cause.title} (${cause.url})`,
    );
    console.log(`${severity}: ${name}: ${causes.join('; ')}`);
  }
  console.log(`packages with advisories: ${found.length}`);
  if (found.some(({ severity }) => FAILING_SEVERITIES.includes(severity))) process.exitCode = 1;
}
