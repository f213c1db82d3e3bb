/**
 * Removes secrets from text before it is shown or stored. Used for chat commands, task logs, errors and system logs.
 *
 * Users paste passwords and tokens into the chat by mistake, and logs often include command lines. We first match known
 * formats and names, so that `password:hunter2` becomes `password:[secret]`. Then we redact any long string that looks
 * random, unless it is a checksum, a fingerprint or a path.
 *
 * The input is untrusted, so no pattern may allow unbounded backtracking.
 */

export const redactedPlaceholder = '[secret]'

/**
 * Matches a name that indicates a secret, optionally with a prefix, as in `root-password` or `cipassword`. The length
 * of the prefix is limited, because matching a long line would otherwise take half a second.
 */
const secretName = `(?:${[
  String.raw`[\w-]{0,20}(?:password|secret|token)`,
  String.raw`(?:[\w-]{0,20}[-_])?(?:pass|passwd|passphrase|pwd?|pin|credentials?|contraseña|clave)`,
  String.raw`(?:[\w-]{0,20}[-_])?(?:keyring|(?:api|access|private)[-_]?key)`,
].join('|')})`
/**
 * Matches a string in any of the quotes that chat commands accept, including the curly quotes that phones insert. The
 * closing quote is optional.
 */
const quotedString = `"[^"]*"?|'[^']*'?|“[^”]*”?|”[^”]*”?|„[^“]*“?|‘[^’]*’?|«[^»]*»?|\`[^\`]*\`?`
/** Matches the value of a secret, which is either a quoted string or everything up to the next whitespace. */
const secretValue = String.raw`(?:(?:${quotedString})\S*|\S+)`

/**
 * Known secret formats and their replacements, most specific first.
 *
 * To keep matching linear rather than quadratic, each pattern must either start with fixed text or scan only a limited
 * number of characters.
 */
const secretPatterns: readonly [RegExp, string][] = [
  // A PEM block, such as a private key, even if its end is missing.
  [/-----BEGIN [A-Z ]{1,40}-----[\s\S]*?(?:-----END [A-Z ]{1,40}-----|$)/g, redactedPlaceholder],
  // A Proxmox API token: USER@REALM!NAME=UUID
  [/(@[\w.-]{1,64}![\w.-]{1,128}[=:])\S+/g, `$1${redactedPlaceholder}`],
  [/\b(PVEAPIToken|PVEAuthCookie|CSRFPreventionToken)([=:]\s*)\S+/gi, `$1$2${redactedPlaceholder}`],
  // A Proxmox ticket (PVE:USER@REALM:TIME::SIGNATURE), including variants such as PVEVNC, PVETUNNEL and PBS, and the
  // URL-encoded form.
  [/\b(?:PVE|PBS|PMG)[A-Z]{0,10}(?::|%3A)\S{0,200}?[\dA-F]{8}(?:::|%3A%3A)\S+/g, redactedPlaceholder],
  [/\b(Bearer|Basic)\s+[\w+/=.~-]{8,}/gi, `$1 ${redactedPlaceholder}`],
  // https://USER:PASSWORD@HOST; the password may contain @ and /.
  [/(:\/\/[^\s/:@]{0,128}):\S{1,256}@/g, `$1:${redactedPlaceholder}@`],
  // The same without a scheme: root:PASSWORD@HOST
  [/(\broot(?:@pam)?):\S{1,256}@/g, `$1:${redactedPlaceholder}@`],
  [/\bhttps:\/\/(hooks\.slack\.com\/\S+|discord(?:app)?\.com\/api\/webhooks\/\S+)/gi, redactedPlaceholder],
  // ntfy topic URLs and access tokens. Anyone who knows the name of a topic can read it.
  [/(\bhttps?:\/\/ntfy\.[\w.-]{1,64}(?::\d{1,5})?\/)\S+/gi, `$1${redactedPlaceholder}`],
  [/\btk_[a-z0-9]{29}\b/g, redactedPlaceholder],
  // Pushover keys and tokens. They are 30 characters long, which is too short for `longStringPattern`.
  [/\b(?=[a-z]{0,29}\d)[aug][a-z0-9]{29}\b/gi, redactedPlaceholder],
  [
    // Tokens with a well-known prefix, such as those of Slack, GitHub, GitLab and AWS.
    /\b(?:xox[a-z]|xapp|gh[pousr]|github_pat|glpat|[spr]k(?=[-_])|AKIA|ASIA)[-_]?[A-Za-z0-9_-]{14,}/g,
    redactedPlaceholder,
  ],
  // A JSON Web Token.
  [/(?<![\w-])eyJ[\w-]{8,}\.[\w-]+\.[\w-]*/g, redactedPlaceholder],
  // A Discord bot token, which has three parts separated by dots.
  [/\b[\w-]{23,28}\.[\w-]{6,7}\.[\w-]{27,}/g, redactedPlaceholder],
  // A password hash, such as $6$SALT$HASH.
  [/\$(?:[156]|2[abxy]|y|7|argon2\w*)\$\S+/g, redactedPlaceholder],
  // A UUID, which may be the secret of a Proxmox token. UUIDs in device paths are kept.
  [/\b[\da-f]{8}-(?:[\da-f]{4}-){3}[\da-f]{12}\b(?<!\/dev\/[\w/-]{1,200})/gi, redactedPlaceholder],
  // password:VALUE, "token": "VALUE", root-password = VALUE
  [
    new RegExp(String.raw`((?:^|[^\p{L}\d])${secretName}["']?\s*[:=]\s*)${secretValue}`, 'giu'),
    `$1${redactedPlaceholder}`,
  ],
  // --password VALUE, including the en or em dash that phones substitute for the two hyphens.
  [new RegExp(String.raw`((?:--|\u2014|\u2013)${secretName}\s+)${secretValue}`, 'giu'), `$1${redactedPlaceholder}`],
  // "password VALUE" and "the password is VALUE". The lookahead requires a digit, or a symbol before a letter, so that
  // plain words are kept, as in "password authentication failed".
  [
    new RegExp(
      String.raw`((?:^|\s)(?:password|passwd|passphrase|contraseña|clave)\s+(?:(?:is|es)\s+)?)(?=\S*(?:\d|[^\p{L}\s]\p{L}))${secretValue}`,
      'giu',
    ),
    `$1${redactedPlaceholder}`,
  ],
]

/**
 * Matches a string of 32 or more Base64 or similar characters, which may be a secret. The optional first group captures
 * a label that marks the string as public, such as `checksum=`.
 */
const longStringPattern = /((?:checksum|sha\d|digest|fingerprint|ssh-\w)\S{0,60}?[:=\s])?([A-Za-z0-9+/_-]{32,}={0,2})/gi

/** Returns whether the text is hexadecimal, or mixes lowercase letters, uppercase letters and digits. */
const looksRandom = (text: string): boolean =>
  /^[\da-f]+$/i.test(text) || (/[a-z]/.test(text) && /[A-Z]/.test(text) && /\d/.test(text))

/**
 * Matches a word that is plausible in a path: lowercase, uppercase or PascalCase, optionally with short numbers before
 * or after it. Examples are `edk2`, `4M`, `QemuServer`, `LVMPlugin` and `x86`.
 */
const pathWord = /^\d{0,10}(?:[a-z]{0,20}|[A-Z]{0,8}(?:[A-Z][a-z]{2,20}){0,4})(?:\d{1,4}[A-Za-z]?\d{0,4})?$/

/** Matches a path that starts in a top-level directory of Linux or of the Proxmox API. */
const knownRoot =
  /^\/(?:usr|etc|var|mnt|run|tmp|lib|boot|opt|srv|home|root|sys|proc|bin|sbin|media|rpool|nodes|cluster|api2)\//

/**
 * Redacts a random-looking string unless it is a path or a file name.
 *
 * Base64 can contain slashes too, so a slash alone isn't enough. A path must either consist of words or start in a
 * known directory. In the second case, we redact from the first random-looking segment onwards if that remainder is
 * long enough to be a secret.
 * @param following the characters after `text`, which may be a file extension
 */
function redactUnlessPath(text: string, following: string): string {
  const hasExtension = /^\.[a-z]{2,5}\d?\b/.test(following)
  if (!text.includes('/') && !hasExtension) return redactedPlaceholder

  // Keep device paths, which contain random-looking serial numbers.
  if (text.startsWith('/dev/')) return text

  const consistsOfWords = (part: string): boolean => part.split(/[/_-]/).every((word) => pathWord.test(word))
  if (consistsOfWords(text)) return text
  if (!knownRoot.test(text)) return redactedPlaceholder

  const segments = text.split('/')
  const firstRandomIndex = segments.findIndex((name) => !consistsOfWords(name) && looksRandom(name))
  const randomTail = firstRandomIndex < 0 ? '' : segments.slice(firstRandomIndex).join('/')
  return randomTail.length < 32 ? text : [...segments.slice(0, firstRandomIndex), redactedPlaceholder].join('/')
}

/**
 * Replaces everything that looks like a secret with `[secret]`. When in doubt, it errs on the side of redacting too
 * much.
 */
export function redact(text: string): string {
  // Normalize first, because macOS types the `ñ` in `contraseña` as two code points.
  let clean = text.normalize('NFC')
  for (const [pattern, replacement] of secretPatterns) clean = clean.replace(pattern, replacement)

  return clean.replace(longStringPattern, (match, publicLabel: string | undefined, word: string, offset: number) => {
    // Keep labelled checksums and fingerprints, and the paths of backups.
    const isPublic = publicLabel !== undefined || word.includes('/vzdump-')
    if (isPublic || !looksRandom(word)) return match

    const end = offset + match.length
    return redactUnlessPath(word, clean.slice(end, end + 8))
  })
}

/**
 * The option that each program uses for a password. We match the program name too, because other programs use the same
 * letters for something else, as in `ssh -p 22`.
 */
const passwordOptions: readonly [programs: string, option: string][] = [
  ['sshpass|useradd|usermod|(?:docker|podman) login', String.raw`-p\s*`],
  [String.raw`mysql\w{0,10}|mariadb[\w-]{0,10}|7za?`, '-p'],
  ['ipmitool|mosquitto_[ps]ub|zip|unzip', String.raw`-P\s*`],
  ['redis-cli', String.raw`-a\s+`],
  [String.raw`ldap\w{1,10}|iscsiadm`, String.raw`-[wv]\s+`],
  [String.raw`snmp\w{1,10}`, String.raw`-[cAX]\s*`],
  ['curl', String.raw`(?:-[uU]|--(?:proxy-)?user)[\s=]*["']?[^\s:]{0,128}:`],
  ['smbclient|rpcclient|net', String.raw`(?:-U|--user)[\s=]*[^\s%]{0,128}%`],
]

/**
 * Additional patterns for what cron, sudo and services write to system logs. They would redact too much in a chat
 * message or a task error.
 */
const logPatterns: readonly [RegExp, string][] = [
  ...passwordOptions.map(([programs, option]): [RegExp, string] => [
    new RegExp(String.raw`(\b(?:${programs})(?=\s)[^|;]{0,200}?\s${option})${secretValue}`, 'g'),
    `$1${redactedPlaceholder}`,
  ]),
  // Proxmox's own tools accept options with a single dash: qm set 100 -cipassword VALUE
  [new RegExp(String.raw`(\s-${secretName}\s+)${secretValue}`, 'giu'), `$1${redactedPlaceholder}`],
  // echo USER:PASSWORD | chpasswd
  [
    /\b((?:echo|printf)\s)[^|]{1,200}(\|\s*(?:sudo\s+)?(?:chpasswd|passwd|cryptsetup|sudo -S)\b)/g,
    `$1${redactedPlaceholder} $2`,
  ],
  // Environment variables and URL parameters: AWS_SECRET_KEY=VALUE, SSHPASS=VALUE, ?vncticket=VALUE, &sig=VALUE
  [
    new RegExp(`((?:key|ticket|sshpass|psk|[?&](?:sig|signature|auth))=)${secretValue}`, 'gi'),
    `$1${redactedPlaceholder}`,
  ],
  [/\b((?:Authorization|Cookie):\s*)[^"']+/gi, `$1${redactedPlaceholder}`],
  // https://TOKEN@HOST
  [/(\bhttps?:\/\/)[^\s/:@]{1,256}@/g, `$1${redactedPlaceholder}@`],
  // A Ceph key. If it contains a slash, `redact` could mistake it for a path.
  [/\bAQ[A-Za-z0-9+/]{36}==/g, redactedPlaceholder],
]

/**
 * Redacts a line of a system log. Unlike `redact` alone, this also covers the shell commands and HTTP requests that
 * such logs contain.
 */
export function redactLogLine(text: string): string {
  let clean = text
  for (const [pattern, replacement] of logPatterns) clean = clean.replace(pattern, replacement)
  return redact(clean)
}
