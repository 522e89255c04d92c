/** Redacts secrets from errors, logs and reports. Secrets are matched by pattern, so callers need not know them. */

const PRIVATE_KEY = /-----BEGIN [A-Z ]*PRIVATE KEY-----(?:[^]*?-----END [A-Z ]*PRIVATE KEY-----|[^]*)/g;
/**
 * Matches `scheme://user:password@`, but not the `/@` in a scoped package's path. The scheme is checked with a
 * lookbehind, so that matching a long word takes linear time.
 */
const URL_WITH_USER = /(:\/\/)(?<=[a-z][a-z0-9+.-]*:\/\/)(?!\/)[^\s"']*[^\s"'/]@/gi;
/** `user:password@host:port`. */
const USER_BEFORE_HOST = /(^|[\s"'=,])([^\s"'=,:/@]+):[^\s"'/][^\s"']*@(?=[\w.[\]:-]+:\d)/g;
/**
 * Matches `user=name:password` in `gate --baseline` or `--candidate`. Skips an already redacted password that is
 * followed by a quote, so that the quote is kept.
 */
const USER_WORD = /(\buser=[^\s:]*):(?!PASSWORD['"])\S+/g;

/**
 * Matches the query of a URL, where any parameter can be a token: after `scheme://` or a port, or any `?name=` within a word.
 * A quote, an escape of JSON or a punctuation mark at the end of the word is kept.
 */
const URL_QUERY = /\?(?:(?<=[^\s?]\?)(?=[\w.%[\]-]+=)|(?<=(?::\/\/|:\d)[^\s?]{0,2000}\?))(?:[^\s"\\]*[^\s"'\\:,.;)])/g;

/** Matches a secret environment variable, such as `API_TOKEN=value`, in `gate --baseline` or `--candidate`. */
const SECRET_VARIABLE = /\b([A-Z0-9_]*(?:PASSWORD|SECRET|_TOKEN|_KEY))=[^\s'"]+/g;
/** etcd's flags that take a secret. A discovery URL contains its token. */
const SECRET_FLAG_NAME = '(?<![\\w-])--?(?:discovery(?:-password|-token|-user)?|initial-cluster-token)';
/** The arguments of k3s have no dashes. */
const SECRET_FLAG = new RegExp(
  `(${SECRET_FLAG_NAME}|\\b(?:discovery-(?:password|token)|initial-cluster-token))=[^\\s'"]+`,
  'g',
);

/** Whether a command-line argument ends with an etcd flag whose value is a secret. */
export function endsWithSecretFlag(word = ''): boolean {
  return new RegExp(`${SECRET_FLAG_NAME}$`).test(word);
}

/** The `?` may also be part of a password. The patterns for those need the `@` that ends it, with the host and port. */
function hideQuery(query: string): string {
  if (!query.includes('@')) return '?HIDDEN';
  return `?HIDDEN@${/@([\w.[\]:-]+:\d+)\/?$/.exec(query)?.[1] ?? ''}`;
}

export function withoutSecrets(text: string): string {
  return text
    .replace(PRIVATE_KEY, 'PRIVATE-KEY')
    .replace(USER_WORD, '$1:PASSWORD')
    .replace(SECRET_VARIABLE, '$1=PASSWORD')
    .replace(SECRET_FLAG, '$1=PASSWORD')
    .replace(URL_QUERY, hideQuery)
    .replace(URL_WITH_USER, '$1PASSWORD@')
    .replace(USER_BEFORE_HOST, '$1$2:PASSWORD@');
}
