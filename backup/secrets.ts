/** Removes credentials from text that is stored or shown. The URL may be mistyped, so it is not parsed. */

const PARAMETERS = /\?|[&;]?(secret[-_])?access[-_]key=|[&;]?session[-_]token=/i;
const SECRET_PARAMETER = /^(?:(?:secret[-_])?access[-_]key|session[-_]token)=(.*)/is;
const USER_INFO = /^(?!local:|file:)[a-z][a-z0-9+.-]*:\/\/(.*@)/is;
/** A shorter value would also match ordinary words. */
const MIN_SECRET_CHARACTERS = 4;

/** Returns `text` without the parameters and the user information of `url`, and without the credentials among them. */
export function withoutSecrets(text: string, url: string): string {
  const at = url.search(PARAMETERS);
  const [address, parameters] = at < 0 ? [url, ''] : [url.slice(0, at), url.slice(at)];
  let result = text;
  for (const part of [parameters, USER_INFO.exec(address)?.[1] ?? ''])
    if (part !== '') result = result.replaceAll(part, '');
  // A parameter without a value may be the rest of a secret that contains an unescaped `&`.
  const secrets = parameters
    .split(/[?&;]/)
    .map((part) => (part.includes('=') ? (SECRET_PARAMETER.exec(part)?.[1] ?? '') : part))
    .filter(({ length }) => length >= MIN_SECRET_CHARACTERS);
  // Storage and user often have the same name, which is no secret where the address shows it.
  for (const secret of secrets) if (!address.includes(secret)) result = result.replaceAll(secret, '…');
  return result;
}
