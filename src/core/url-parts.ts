/**
 * Finds URLs in a text, and splits them into the parts that may be shown and those that may be secret.
 *
 * `new URL` doesn't suit this. It rejects or misreads a password that contains `/`, `?` or `#`, and such a password
 * must be hidden too.
 */

/**
 * Matches a URL with any scheme. It ends before whitespace, and before any quotes and punctuation that precede the
 * whitespace. The `]` of a `[secret]` belongs to the URL.
 */
export const urlPattern = /(?<![a-z])[a-z]{2,12}:\/\/[^\s"“”«»]\S*?(?=["'”’»`*>).,;:!?]{0,6}(?:\s|$))/gi

interface UrlParts {
  /** The scheme, host and port, such as `https://example.com:8443`. */
  origin: string
  /** The `user:password@` before the host, or an empty string if the URL has none. */
  credentials: string
  path: string
  /**
   * The query and fragment, including the leading `?` or `#`. Empty if there are none. A parameter in the path, such as
   * `;jsessionid=ID`, counts as the start of the query.
   */
  suffix: string
}

/**
 * Matches `USER:PASSWORD@`, where the password may contain any character, or else `TOKEN@`. A colon that is followed by
 * a port doesn't start a password.
 */
const credentialsPattern = /^(?:[^/?#:[]*:(?!\d{1,5}(?:[/?#]|$))[^@]*@(?:[^?#]*@)?|[^/?#]*@)/

/** Matches a link to a section of Proxmox's manual, which some of our hints contain. */
const manualLinkPattern = /^https:\/\/pve\.proxmox\.com\/[\w./-]*#\w*$/

export function splitUrl(url: string): UrlParts {
  const schemeLength = url.indexOf('://') + '://'.length
  const credentials = credentialsPattern.exec(url.slice(schemeLength))?.[0] ?? ''

  const rest = url.slice(schemeLength + credentials.length)
  const [, host = '', path = '', suffix = ''] = /^([^/?#]*)(.*?)((?:[?#]|;\w{1,64}=).*)?$/s.exec(rest) ?? []
  const origin = url.slice(0, schemeLength) + host
  if (manualLinkPattern.test(url)) return { origin, credentials, path: path + suffix, suffix: '' }
  return { origin, credentials, path, suffix }
}

/** Returns the values in a URL that may be secret, as written and decoded. An error may repeat one by itself. */
export function listUrlSecrets(url: string): string[] {
  const { credentials, suffix } = splitUrl(url)
  const password = credentials.slice(credentials.indexOf(':') + 1, -1)
  const values = suffix.split(/[?#&;]/).map((parameter) => parameter.slice(parameter.indexOf('=') + 1))
  // Unlike `decodeURIComponent`, this accepts a stray `%`.
  const decode = (value: string): string => new URLSearchParams(`v=${value}`).get('v')!
  return [password, ...values].flatMap((value) => [value, decode(value)])
}
