/** MySQL's errors about passwords and account options. They are part of `sqlErrors`. */

import { generalError } from './sql-error.ts';

export const accountErrors = {
  optionUsedTwice: (option: string) => generalError(1225, `Option '${option}' used twice in statement`),
  notValidPassword: () => generalError(1819, 'Your password does not satisfy the current policy requirements'),
  passwordFormat: () => generalError(1827, "The password hash doesn't have the expected format."),
  contradictsPasswordHistory: (user: string, host: string) =>
    generalError(
      3638,
      `Cannot use these credentials for '${user}@${host}' because they contradict the password history policy`,
    ),
  secondPasswordEmpty: (user: string, host: string) =>
    generalError(3878, `Empty password can not be retained as second password for user '${user}'@'${host}'.`),
  incorrectCurrentPassword: () =>
    generalError(3891, 'Incorrect current password. Specify the correct password which has to be replaced.'),
  missingCurrentPassword: () =>
    generalError(3892, 'Current password needs to be specified in the REPLACE clause in order to change it.'),
  currentPasswordNotRequired: () =>
    generalError(3893, 'Do not specify the current password while changing it for other users.'),
  passwordNotRetained: (user: string, host: string, reason: 'plugin' | 'empty') =>
    generalError(
      reason === 'plugin' ? 3894 : 3895,
      `Current password can not be retained for user '${user}'@'${host}' because ${reason === 'plugin' ? 'authentication plugin is being changed' : 'new password is empty'}.`,
    ),
  accountBlocked: (user: string, host: string, days: string, remaining: string, attempts: number) =>
    generalError(
      3955,
      `Access denied for user '${user}'@'${host}'. Account is blocked for ${days} day(s) (${remaining} day(s) remaining) due to ${attempts} consecutive failed logins.`,
    ),
  invalidUserAttribute: () => generalError(3982, 'The user attribute must be a valid JSON object'),
  mandatorySystemRole: (role: string) =>
    generalError(3880, `Cannot set mandatory_roles: AuthId ${role} has 'SYSTEM_USER' privilege.`),
  referencedAsDefiner: (account: string, object: string) =>
    generalError(4005, `User ${account} is referenced as a definer account in ${object}.`),
  accountIsDefiner: (operation: string, account: string, object: string) =>
    generalError(
      4006,
      `Operation ${operation} failed for ${account} as it is referenced as a definer account in ${object}.`,
    ),
  roleLoop: (account: string, role: string) =>
    generalError(
      4027,
      `User account ${account} is directly or indirectly granted to the role ${role}. The GRANT would create a loop`,
    ),
} as const;
