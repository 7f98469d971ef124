/**
 * Redacts the credentials in the URLs of BACKUP and RESTORE statements, so that they do not appear wherever SQL text is
 * displayed.
 */

const SECRETS = /([?&](?:access|secret[-_]access|sse[-_]kms)[-_]key(?:[-_]id)?=|[?&]session[-_]token=)[^&'"\s]*/gi;

/** Returns a statement's text, or a part of it, with URL credentials masked. */
export function withoutSecrets(text: string): string {
  return text.includes('=') ? text.replace(SECRETS, '$1xxxxxx') : text;
}
