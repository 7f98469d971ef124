/**
 * Redacts the credentials in URLs, such as those of BACKUP and of a table's CONNECTION, so that they do not appear
 * wherever SQL text is displayed.
 */

const MASK = 'xxxxxx';
/** These are masked wherever they occur, even in a URL that is put together from several strings. */
const CREDENTIALS = /([?&](?:access|secret[-_]access|sse[-_]kms)[-_]key(?:[-_]id)?=|[?&]session[-_]token=)[^&'"\s]*/gi;
/**
 * The password of `scheme://user:password@host`, up to the last @ of its string. If a text was cut off, the @ may be
 * missing.
 */
const USER_PASSWORD = /(:\/\/[^\s:/'"]{0,128}:)(?:(?:[^'"\\]|\\.|''){1,256}(?=@)|(?!\d+(?:\/|$))[^\s'"@]{1,256}$)/g;
/** In a backup URL, every other parameter is masked, because it may be a misspelled credential. */
const NON_SECRET_PARAMETERS =
  /^(endpoint|region|provider|force[-_]path[-_]style|storage[-_]class|sse|acl)=[\w.:/%[\]-]*$/i;
const STORAGE_URL = /\b(k?s3[an]?|gc?s|oss|azure|azblob):\//i;
const BACKUP_STATEMENT =
  /\b(BACKUP|RESTORE)\s+(DATABASES?|SCHEMA|TABLES?|LOGS?|POINT)\b|^\s*(SHOW\s+)?(BACKUPS?|RESTORES?)\b/i;

/** Returns `text`, which is `statement` or a part of it, with URL credentials masked. */
export function withoutSecrets(text: string, statement = text): string {
  if (!/[?&]|:\//.test(text)) return text;
  const isBackup = BACKUP_STATEMENT.test(statement);
  const masked = text.replace(CREDENTIALS, `$1${MASK}`).replace(USER_PASSWORD, `$1${MASK}`);
  if (!isBackup && !STORAGE_URL.test(text)) return masked;
  return masked.replace(/[^'"]+/g, (part) => (isBackup || STORAGE_URL.test(part) ? maskedUrl(part) : part));
}

function maskedUrl(url: string): string {
  const plain = url.replace(/([?&])([^?&]+)/g, (whole, separator: string, parameter: string) =>
    NON_SECRET_PARAMETERS.test(parameter)
      ? whole
      : `${separator}${/^\s*[\w-]+=(?=[^=])/.exec(parameter)?.[0] ?? ''}${MASK}`,
  );
  // A secret before the host may contain any character, so the original text tells whether there is one.
  const start = /^[^?&]*?:\/+/.exec(url)?.[0];
  if (start === undefined || !url.includes('@', start.length)) return plain;
  return start + MASK + (plain.includes('@', start.length) ? plain.slice(plain.lastIndexOf('@')) : '');
}
