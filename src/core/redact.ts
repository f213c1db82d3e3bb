/**
 * Removes secrets from text before it is shown or stored: typed lines, task logs, errors and system logs.
 *
 * People paste passwords and tokens into the chat by mistake, and logs quote command lines. Known formats and names are
 * matched first, so `password:hunter2` becomes `password:[secret]`. Then any long string that looks random is hidden,
 * unless it is a checksum, a fingerprint or a path.
 *
 * The input comes from outside, so no pattern may backtrack without a limit.
 */

export const redactedPlaceholder = '[secret]'

/**
 * Matches the names of secrets, also with a prefix, as in `root-password` or `cipassword`. The prefix has a limited length, or a
 * long line would take half a second.
 */
const secretName = `(?:${[
  String.raw`[\w-]{0,20}(?:password|secret|token)`,
  String.raw`(?:[\w-]{0,20}[-_])?(?:pass|passwd|passphrase|pwd?|pin|credentials?|contraseña|clave)`,
  String.raw`(?:[\w-]{0,20}[-_])?(?:keyring|(?:api|access|private)[-_]?key)`,
].join('|')})`
/** The quotes that the command line accepts, also the curly ones that phones make. */
const quoted = `"[^"]*"?|'[^']*'?|“[^”]*”?|”[^”]*”?|„[^“]*“?|‘[^’]*’?|«[^»]*»?|\`[^\`]*\`?`
const value = String.raw`(?:(?:${quoted})\S*|\S+)`

/**
 * Patterns of secrets, the most specific first. None may read on from every character: each begins with something fixed,
 * or reads a limited number of characters, so that the time grows with the length of the text and not with its square.
 */
const patterns: readonly [RegExp, string][] = [
  [/-----BEGIN [A-Z ]{1,40}-----[\s\S]*?(?:-----END [A-Z ]{1,40}-----|$)/g, redactedPlaceholder],
  // Proxmox: USER@REALM!NAME=UUID
  [/(@[\w.-]{1,64}![\w.-]{1,128}[=:])\S+/g, `$1${redactedPlaceholder}`],
  [/\b(PVEAPIToken|PVEAuthCookie|CSRFPreventionToken)([=:]\s*)\S+/gi, `$1$2${redactedPlaceholder}`],
  // A ticket of Proxmox: PVE:USER@REALM:TIME::SIGNATURE, also as PVEVNC, PVETUNNEL or PBS, and encoded for a URL.
  [/\b(?:PVE|PBS|PMG)[A-Z]{0,10}(?::|%3A)\S{0,200}?[\dA-F]{8}(?:::|%3A%3A)\S+/g, redactedPlaceholder],
  [/\b(Bearer|Basic)\s+[\w+/=.~-]{8,}/gi, `$1 ${redactedPlaceholder}`],
  // https://USER:PASSWORD@HOST; the password may contain @ and /.
  [/(:\/\/[^\s/:@]{0,128}):\S{1,256}@/g, `$1:${redactedPlaceholder}@`],
  // root:PASSWORD@HOST, the same without a scheme.
  [/(\broot(?:@pam)?):\S{1,256}@/g, `$1:${redactedPlaceholder}@`],
  [/\bhttps:\/\/(hooks\.slack\.com\/\S+|discord(?:app)?\.com\/api\/webhooks\/\S+)/gi, redactedPlaceholder],
  // ntfy: anybody who knows a topic can read it, and access tokens begin with tk_.
  [/(\bhttps?:\/\/ntfy\.[\w.-]{1,64}(?::\d{1,5})?\/)\S+/gi, `$1${redactedPlaceholder}`],
  [/\btk_[a-z0-9]{29}\b/g, redactedPlaceholder],
  // The keys and tokens of Pushover have 30 characters, which is too few for `longStringPattern`.
  [/\b(?=[a-z]{0,29}\d)[aug][a-z0-9]{29}\b/gi, redactedPlaceholder],
  [
    /\b(?:xox[a-z]|xapp|gh[pousr]|github_pat|glpat|[spr]k(?=[-_])|AKIA|ASIA)[-_]?[A-Za-z0-9_-]{14,}/g,
    redactedPlaceholder,
  ],
  [/(?<![\w-])eyJ[\w-]{8,}\.[\w-]+\.[\w-]*/g, redactedPlaceholder],
  [/\b[\w-]{23,28}\.[\w-]{6,7}\.[\w-]{27,}/g, redactedPlaceholder],
  [/\$(?:[156]|2[abxy]|y|7|argon2\w*)\$\S+/g, redactedPlaceholder],
  // The secret of a Proxmox token is a UUID. One in the path of a device is not.
  [/\b[\da-f]{8}-(?:[\da-f]{4}-){3}[\da-f]{12}\b(?<!\/dev\/[\w/-]{1,200})/gi, redactedPlaceholder],
  // password:VALUE, "token": "VALUE", root-password = VALUE
  [new RegExp(String.raw`((?:^|[^\p{L}\d])${secretName}["']?\s*[:=]\s*)${value}`, 'giu'), `$1${redactedPlaceholder}`],
  // --password VALUE, also with the long dashes that a phone makes of the two hyphens.
  [new RegExp(String.raw`((?:--|\u2014|\u2013)${secretName}\s+)${value}`, 'giu'), `$1${redactedPlaceholder}`],
  // "password VALUE" and "the password is VALUE", if it does not look like a plain word: "password authentication failed"
  [
    new RegExp(
      String.raw`((?:^|\s)(?:password|passwd|passphrase|contraseña|clave)\s+(?:(?:is|es)\s+)?)(?=\S*(?:\d|[^\p{L}\s]\p{L}))${value}`,
      'giu',
    ),
    `$1${redactedPlaceholder}`,
  ],
]

/** Long strings of mixed characters are probably secrets. Checksums, fingerprints and paths of backups are public and kept. */
const longStringPattern = /((?:checksum|sha\d|digest|fingerprint|ssh-\w)\S{0,60}?[:=\s])?([A-Za-z0-9+/_-]{32,}={0,2})/gi

const looksRandom = (text: string): boolean =>
  /^[\da-f]+$/i.test(text) || (/[a-z]/.test(text) && /[A-Z]/.test(text) && /\d/.test(text))

/** A word in one case or capitalized, with short numbers before or after it: `edk2`, `4M`, `QemuServer`, `LVMPlugin`, `x86`. */
const pathWord = /^\d{0,10}(?:[a-z]{0,20}|[A-Z]{0,8}(?:[A-Z][a-z]{2,20}){0,4})(?:\d{1,4}[A-Za-z]?\d{0,4})?$/

/** The top-level folders of Linux and of Proxmox's API. */
const knownRoot =
  /^\/(?:usr|etc|var|mnt|run|tmp|lib|boot|opt|srv|home|root|sys|proc|bin|sbin|media|rpool|nodes|cluster|api2)\//

/**
 * Base64 has slashes too, so a slash alone makes no path. A path consists of words, or begins in a known folder. In such a
 * folder, each name is judged by itself.
 */
function hideUnlessPath(text: string, following: string): string {
  const hasExtension = /^\.[a-z]{2,5}\d?\b/.test(following)
  if (!text.includes('/') && !hasExtension) return redactedPlaceholder

  // The names of devices contain serial numbers, which look random.
  if (text.startsWith('/dev/')) return text

  const isWords = (part: string): boolean => part.split(/[/_-]/).every((word) => pathWord.test(word))
  if (isWords(text)) return text
  if (!knownRoot.test(text)) return redactedPlaceholder

  const names = text.split('/')
  const firstRandom = names.findIndex((name) => !isWords(name) && looksRandom(name))
  const rest = firstRandom < 0 ? '' : names.slice(firstRandom).join('/')
  return rest.length < 32 ? text : [...names.slice(0, firstRandom), redactedPlaceholder].join('/')
}

/**
 * Replaces everything that looks like a secret with `[secret]`. In doubt it replaces too much rather than too little.
 */
export function redact(text: string): string {
  // macOS types `ñ` as two characters.
  let clean = text.normalize('NFC')
  for (const [pattern, replacement] of patterns) clean = clean.replace(pattern, replacement)

  return clean.replace(longStringPattern, (match, publicName: string | undefined, word: string, offset: number) => {
    const isPublic = publicName !== undefined || word.includes('/vzdump-')
    if (isPublic || !looksRandom(word)) return match

    const end = offset + match.length
    return hideUnlessPath(word, clean.slice(end, end + 8))
  })
}

/** The option with which a program takes a password. The same letters mean something else to others, as in `ssh -p 22`. */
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

/** What cron, sudo and services write into a log. In a chat line or a task's error these patterns would hide too much. */
const logPatterns: readonly [RegExp, string][] = [
  ...passwordOptions.map(([programs, option]): [RegExp, string] => [
    new RegExp(String.raw`(\b(?:${programs})(?=\s)[^|;]{0,200}?\s${option})${value}`, 'g'),
    `$1${redactedPlaceholder}`,
  ]),
  // Proxmox's own tools take options with one dash: qm set 100 -cipassword VALUE
  [new RegExp(String.raw`(\s-${secretName}\s+)${value}`, 'giu'), `$1${redactedPlaceholder}`],
  // echo USER:PASSWORD | chpasswd
  [
    /\b((?:echo|printf)\s)[^|]{1,200}(\|\s*(?:sudo\s+)?(?:chpasswd|passwd|cryptsetup|sudo -S)\b)/g,
    `$1${redactedPlaceholder} $2`,
  ],
  // Variables and parameters of URLs: AWS_SECRET_KEY=VALUE, SSHPASS=VALUE, ?vncticket=VALUE, &sig=VALUE
  [new RegExp(`((?:key|ticket|sshpass|psk|[?&](?:sig|signature|auth))=)${value}`, 'gi'), `$1${redactedPlaceholder}`],
  [/\b((?:Authorization|Cookie):\s*)[^"']+/gi, `$1${redactedPlaceholder}`],
  // https://TOKEN@HOST
  [/(\bhttps?:\/\/)[^\s/:@]{1,256}@/g, `$1${redactedPlaceholder}@`],
  // A key of Ceph. With a slash in it, it can pass for a path.
  [/\bAQ[A-Za-z0-9+/]{36}==/g, redactedPlaceholder],
]

/** `redact` for a line of a system log, which also quotes command lines and requests. */
export function redactLogLine(text: string): string {
  let clean = text
  for (const [pattern, replacement] of logPatterns) clean = clean.replace(pattern, replacement)
  return redact(clean)
}
