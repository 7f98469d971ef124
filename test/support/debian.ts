/** Shell commands for Debian's package manager. A user other than root needs `sudo` without a password. */

const APT_GET = `${process.getuid?.() === 0 ? '' : 'sudo -n '}apt-get -qq -o DPkg::Lock::Timeout=180`;

export const UPDATE_PACKAGE_LISTS = `${APT_GET} update`;

export function installCommand(packages: readonly string[]): string {
  return `${UPDATE_PACKAGE_LISTS} && ${APT_GET} install --yes --no-install-recommends ${packages.join(' ')}`;
}
