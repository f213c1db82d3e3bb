/**
 * The one set of rules that removes secrets from text. They are applied where text enters Quorum (what users type, and
 * the errors and logs of Proxmox), and again where it is written for good (Quorum's own log and the audit trail).
 *
 * Users paste passwords and tokens into the chat by mistake, and logs often include command lines. We first remove the
 * credentials, query and fragment of each URL. Then we match known formats and names, so that `password:hunter2`
 * becomes `password:[secret]`. Last, we redact any long string that looks random, unless it is a checksum, a
 * fingerprint, a path or a name.
 *
 * A command runs with its redacted line, so a rule must not match a valid argument, and must leave quotes balanced.
 * The input is untrusted, so no pattern may allow unbounded backtracking.
 *
 * The outbox doesn't redact, because some cards deliver a secret on purpose, such as a sign-in link.
 */
import type { Message } from './message.ts'
import { splitUrl, urlPattern } from './url-parts.ts'

export const redactedPlaceholder = '[secret]'

/** Matches the word for a password, also as people mistype it, and as they type it on a keyboard without `ñ`. */
const passwordWord = '(?:pas{1,3}w(?:or?|ro?)?d|passphrase|contrase(?:ñ|n[iy]?)a)'

/**
 * Matches a name that indicates a secret, optionally with a prefix, as in `root-password` or `cipassword`. The length
 * of the prefix is limited, because matching a long line would otherwise take half a second. A password's name may also
 * end with its user, as in `contraseña-root`.
 */
const secretName = `(?:${[
  String.raw`[\w-]{0,20}(?:${passwordWord}(?:\d|[-_](?:root|admin))?|secreto?|token)`,
  String.raw`(?:[\w-]{0,20}[-_])?(?:pass|pwd?|pin|credentials?|credencial(?:es)?|clave)`,
  String.raw`(?:[\w-]{0,20}[-_])?(?:keyring|(?:api|access|private)[-_]?key)`,
].join('|')})`
/**
 * Matches a string in any of the quotes that chat commands accept, including the curly quotes that phones insert. The
 * closing quote is optional.
 */
const quotedString = `"[^"]*"?|'[^']*'?|“[^”]*”?|”[^”]*”?|„[^“]*“?|‘[^’]*’?|«[^»]*»?|\`[^\`]*\`?`
const closingQuote = `["'”’»\`]`
/** Matches up to the next whitespace, but leaves the quotes that close a surrounding value or code block. */
const restOfWord = String.raw`\S*?(?=${closingQuote}{0,4}(?:\s|$))`
/** Matches the value of a secret, which is either a quoted string or one word. */
const secretValue = String.raw`(?:${quotedString}|\S)${restOfWord}`

/** Matches the names of the keys that `vm key` presses. */
const keyboardKey = String.raw`enter|ret|return|esc|escape|space|spc|tab|backspace|up|down|left|right|shift|f\d\d?|ctrl[-+ ]\S+`
/**
 * Matches a value that is no secret, although its name suggests one. `clave` is also the Spanish name of the argument
 * `key`, which takes a public SSH key or a key of the keyboard. A storage may have any name, as in `secret:iso/a.iso`.
 */
const publicValue = String.raw`["'“‘«]?(?:(?:ssh|ecdsa|sk-ssh|sk-ecdsa)-\w|(?<=clave\W{1,4})(?:${keyboardKey})\b|(?:iso|vztmpl|backup|import)/)`

/** Builds a pattern whose match continues to the end of the word. */
const toEndOfWord = (start: RegExp): RegExp => new RegExp(start.source + restOfWord, start.flags)

/**
 * Known secret formats and their replacements, most specific first.
 *
 * To keep matching linear rather than quadratic, each pattern must either start with fixed text or scan only a limited
 * number of characters.
 */
const secretPatterns: readonly [RegExp, string][] = [
  // A PEM block, such as a private key, even if its end is missing.
  [/-----BEGIN [A-Z ]{1,40}-----[\s\S]*?(?:-----END [A-Z ]{1,40}-----|(?=["'”’»]?$))/g, redactedPlaceholder],
  // A Proxmox API token: USER@REALM!NAME=UUID
  [toEndOfWord(/(@[\w.-]{1,64}![\w.-]{1,128}[=:])\w/g), `$1${redactedPlaceholder}`],
  [toEndOfWord(/\b(PVEAPIToken|PVEAuthCookie|CSRFPreventionToken)([=:]\s*)\S/gi), `$1$2${redactedPlaceholder}`],
  // A Proxmox ticket (PVE:USER@REALM:TIME::SIGNATURE), including variants such as PVEVNC, PVETUNNEL and PBS, and the
  // URL-encoded form.
  [toEndOfWord(/\b(?:PVE|PBS|PMG)[A-Z]{0,10}(?::|%3A)\S{0,200}?[\dA-F]{8}(?:::|%3A%3A)\S/g), redactedPlaceholder],
  [/\b(Bearer)\s+[\w+/=.~-]{8,}/gi, `$1 ${redactedPlaceholder}`],
  // Base64 has a capital after its first letter, which tells it from the words in "basic configuration".
  [/\b([Bb]asic|BASIC)\s+(?=[A-Za-z\d+/]{1,40}[A-Z])[A-Za-z\d+/]{8,}={0,2}(?![\w:=-])/g, `$1 ${redactedPlaceholder}`],
  // USER:PASSWORD@HOST without a scheme looks like an argument, such as `who:ana@pve`. So we require a well-known user,
  // an argument's name before the user, or a host that can't be the domain of an account.
  [/(\b(?:root|admin|administrator)(?:@pam)?):\S{1,256}@/g, `$1:${redactedPlaceholder}@`],
  [
    /((?:^|\s)[\w-]{1,30}[:=]["'“‘«]?(?!(?:web|slack|discord|mailto|user|group|token):)[\w.-]{1,64}):[^\s:/]{1,256}@(?=[\w-]{1,63}\.)/g,
    `$1:${redactedPlaceholder}@`,
  ],
  [
    /((?:^|[\s"'“‘«/])[\w.-]{1,64}):[^\s:/]{1,256}@(?=\d{1,3}\.\d{1,3}\.\d|[\w.-]{1,253}(?::\d|:?\/))/g,
    `$1:${redactedPlaceholder}@`,
  ],
  // The query of a URL that has no scheme, or has a space in its path.
  [toEndOfWord(/(?<=[\w/])\?[\w.%-]{1,64}=/g), `?${redactedPlaceholder}`],
  [toEndOfWord(/\bhttps:\/\/(?:hooks\.slack\.com|discord(?:app)?\.com\/api\/webhooks)\//gi), redactedPlaceholder],
  // ntfy topic URLs and access tokens. Anyone who knows the name of a topic can read it.
  [toEndOfWord(/(\bhttps?:\/\/ntfy\.[\w.-]{1,64}(?::\d{1,5})?\/)\S/gi), `$1${redactedPlaceholder}`],
  [/\btk_[a-z0-9]{29}\b/g, redactedPlaceholder],
  // Pushover keys and tokens. They are 30 characters long, which is too short for `longStringPattern`.
  // Neighbouring `+` and `/` are excluded here and below, because a public SSH key may contain such a string by chance.
  [/(?<![\w+/])(?=[a-z]{0,29}\d)[aug][a-z0-9]{29}(?![\w+/])/gi, redactedPlaceholder],
  [
    // Tokens with a well-known prefix, such as those of Slack, GitHub, GitLab and AWS. The prefixes are exact, so that
    // guests named `ghost-blog-production` or `sk-database-production` are kept.
    /\b(?:xox[a-z]-|xapp-(?=\d)|gh[pousr]_|github_pat_|glpat-|[spr]k[-_](?=[\w-]{0,20}?[A-Za-z\d]{16})|(?<![+/])A[KS]IA(?=[A-Z\d]{14}))[\w-]{14,}/g,
    redactedPlaceholder,
  ],
  // A JSON Web Token.
  [/(?<![\w-])eyJ[\w-]{8,}\.[\w-]+\.[\w-]*/g, redactedPlaceholder],
  // A Discord bot token, which has three parts separated by dots.
  [/\b[A-Z][\w-]{22,27}\.[\w-]{6,7}\.[\w-]{27,}/g, redactedPlaceholder],
  // A password hash, such as $6$SALT$HASH.
  [toEndOfWord(/\$(?:[156]|2[abxy]|y|7|argon2\w*)\$\S/g), redactedPlaceholder],
  // A UUID, which may be the secret of a Proxmox token. UUIDs in device paths and in names such as `pvc-UUID` or
  // `UUID.qcow2` are kept.
  [
    /(?<![\w-])[\da-f]{8}-(?:[\da-f]{4}-){3}[\da-f]{12}\b(?!\.[a-z]{2})(?<!\/dev\/[\w/-]{1,200})/gi,
    redactedPlaceholder,
  ],
  // "password:TWO WORDS", where the quotes enclose the name too.
  [
    new RegExp(String.raw`(["“«]${secretName}\s*[:=]\s*)(?!${publicValue})[^\s"“”«»][^\n"“”«»]{0,200}(?=["”»])`, 'giu'),
    `$1${redactedPlaceholder}`,
  ],
  // password:VALUE, "token": "VALUE", root-password = VALUE
  [
    new RegExp(
      String.raw`((?:^|[^\p{L}\d])${secretName}["']?[\s\p{Cf}]*[:=]\s*)(?!\s|${publicValue})${secretValue}`,
      'giu',
    ),
    `$1${redactedPlaceholder}`,
  ],
  // --password VALUE, including the en or em dash that phones substitute for the two hyphens.
  [
    new RegExp(String.raw`((?:--|\u2014|\u2013)${secretName}\s+)(?!${publicValue})${secretValue}`, 'giu'),
    `$1${redactedPlaceholder}`,
  ],
  // "password VALUE", "the password is VALUE" and "la clave de root es VALUE". The lookahead requires a digit, or a
  // symbol before a letter, so that plain words are kept, as in "password authentication failed".
  [
    new RegExp(
      String.raw`((?:^|\s)(?:${passwordWord}|clave)\s+(?:(?:(?:for|of|de|del|para)\s+\S{1,64}\s+)?(?:is|es)\s+)?)(?!${publicValue})(?=\S*(?:\d|[^\p{L}\s]\p{L}))${secretValue}`,
      'giu',
    ),
    `$1${redactedPlaceholder}`,
  ],
]

/**
 * Matches a string of 32 or more Base64 or similar characters, which may be a secret. The optional first group captures
 * a label that marks the string as public, such as `checksum=`, or the number that begins the head of an audit trail.
 */
const longStringPattern =
  /((?:checksum|\bsuma|sha\d|md5|digest|fingerprint|huella|ssh-\w)\S{0,60}?[:=\s]\s?["'“‘«]?|(?<![\w.])\d{1,15}\.(?=[\w-]{43}(?![\w-])))?([A-Za-z0-9+/_-]{32,}={0,2})/gi

/**
 * Returns whether the text is hexadecimal, or mixes lowercase letters, uppercase letters and digits. A run of one
 * character, such as `aaaa`, doesn't count.
 */
function looksRandom(text: string): boolean {
  if (new Set(text).size === 1) return false
  return /^[\da-f]+$/i.test(text) || (/[a-z]/.test(text) && /[A-Z]/.test(text) && /\d/.test(text))
}

/**
 * Matches a word that is plausible in a path: lowercase, uppercase or PascalCase, optionally with short numbers before
 * or after it. Examples are `edk2`, `4M`, `QemuServer`, `LVMPlugin` and `x86`.
 */
const pathWord = /^\d{0,10}(?:[a-z]{0,20}|[A-Z]{0,8}(?:[A-Z][a-z]{2,20}){0,4})(?:\d{1,4}[A-Za-z]?\d{0,4})?$/

/** Matches a path that starts in a top-level directory of Linux or of the Proxmox API. */
const knownRoot =
  /^\/(?:usr|etc|var|mnt|run|tmp|lib|boot|opt|srv|home|root|sys|proc|bin|sbin|media|rpool|nodes|cluster|api2)\//

/** Matches the rest of the name of a disk image or template, such as `.7_64Bit.iso`. */
const restOfImageName = /^[\w.+-]{0,100}?\.(?:iso|img|qcow2|raw|vmdk|ova|tar)\b/i

const consistsOfWords = (text: string): boolean => text.split(/[/_-]/).every((word) => pathWord.test(word))

/**
 * Redacts a random-looking string unless it is a path, a file name, or a name such as
 * `Windows-Server-2022-Domain-Controller`.
 *
 * Base64 can contain slashes too, so a slash alone isn't enough. A path must either consist of words or start in a
 * known directory. In the second case, we redact from the first random-looking segment onwards if that remainder is
 * long enough to be a secret.
 * @param following the characters after `text`, which may be a file extension
 */
function redactUnlessPath(text: string, following: string): string {
  // Keep device paths, which contain random-looking serial numbers.
  if (text.startsWith('/dev/')) return text

  if (consistsOfWords(text)) return text

  // Keep the name of an image however random it looks. Its directory is checked separately.
  if (restOfImageName.test(following)) {
    const directory = text.slice(0, text.lastIndexOf('/') + 1)
    return redactRandomStrings(directory) + text.slice(directory.length)
  }
  if (!knownRoot.test(text)) return redactedPlaceholder

  const segments = text.split('/')
  const firstRandomIndex = segments.findIndex((name) => !consistsOfWords(name) && looksRandom(name))
  const randomTail = firstRandomIndex < 0 ? '' : segments.slice(firstRandomIndex).join('/')
  return randomTail.length < 32 ? text : [...segments.slice(0, firstRandomIndex), redactedPlaceholder].join('/')
}

function redactRandomStrings(text: string): string {
  return text.replace(longStringPattern, (match, publicLabel: string | undefined, word: string, offset: number) => {
    // Keep labelled checksums and fingerprints, and the paths of backups.
    const isPublic = publicLabel !== undefined || word.includes('/vzdump-')
    if (isPublic || !looksRandom(word)) return match

    const end = offset + match.length
    return redactUnlessPath(word, text.slice(end, end + 110))
  })
}

function redactKnownFormats(text: string): string {
  return secretPatterns.reduce((clean, [pattern, replacement]) => clean.replace(pattern, replacement), text)
}

/** Returns a URL without its credentials, query and fragment, and with any secret in its path redacted. */
export function toPublicUrl(url: string): string {
  const { origin, path } = splitUrl(url)
  // Check each segment by itself, so that a secret doesn't take the host or the file's name with it.
  const segments = path.split('/').map(redactRandomStrings)
  return redactKnownFormats(origin + segments.join('/'))
}

/** Writes a URL with a placeholder in the place of each secret part. */
function writeRedactedUrl(url: string): string {
  const { credentials, suffix } = splitUrl(url)
  let written = toPublicUrl(url)
  if (credentials !== '') written = written.replace('://', `://${redactedPlaceholder}@`)
  if (suffix !== '' && written !== redactedPlaceholder) written += `${suffix[0]}${redactedPlaceholder}`
  return written
}

/** Stands in for a URL while the other rules run. It is a Unicode noncharacter, which no real text contains. */
const urlMark = '\uffff'

/** Replaces everything that looks like a secret with `[secret]`. */
export const redact = (text: string): string => redactAroundUrls(text, writeRedactedUrl)

/** Like `redact`, but replaces each URL with what `writeUrl` returns for it. */
export function redactAroundUrls(text: string, writeUrl: (url: string) => string): string {
  // Normalize first, because macOS types the `ñ` in `contraseña` as two code points.
  const normalized = text.normalize('NFC').replaceAll(urlMark, '')

  // Set the URLs aside. They are numbered, because a rule may remove one, as in `password:URL`.
  const urls: string[] = []
  const withoutUrls = normalized.replace(urlPattern, (url) => `${urlMark}${urls.push(url) - 1}${urlMark}`)

  const clean = redactRandomStrings(redactKnownFormats(withoutUrls))
  return clean.replace(/\uffff(\d+)\uffff/g, (_, index: string) => writeUrl(urls[Number(index)]!))
}

/** Returns a copy of a JSON value in which every string is redacted. */
export const redactStrings = <T>(value: T): T => rewriteStrings(value, redact, [])

function rewriteStrings<T>(value: T, rewrite: (text: string) => string, keptKeys: readonly string[]): T {
  if (typeof value === 'string') return rewrite(value) as T
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return value.map((item) => rewriteStrings(item, rewrite, keptKeys)) as T

  const entries = Object.entries(value).map(([key, item]) => [
    key,
    keptKeys.includes(key) ? item : rewriteStrings(item, rewrite, keptKeys),
  ])
  return Object.fromEntries(entries)
}

/** The keys in a message whose values Quorum generates: IDs, hashes, links and the contents of pictures and files. */
const generatedKeys = ['id', 'plan', 'thread', 'job', 'incident', 'replacedBy', 'link', 'url', 'files']

const redactUrls = (text: string): string => text.replace(urlPattern, writeRedactedUrl)

/**
 * Redacts a message that an earlier release stored. A user's own text, and an error that may repeat it, get all rules.
 * Other cards only lose the secret parts of their URLs, because their checksums and IDs would look like secrets.
 *
 * Don't use this for a new card, which may contain a secret on purpose, such as a sign-in link.
 */
export function redactMessage(message: Message, { isTyped }: { isTyped: boolean }): Message {
  const hasUserText = isTyped || message.error !== undefined || message.quote !== undefined
  return rewriteStrings(message, hasUserText ? redact : redactUrls, generatedKeys)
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
  // Environment variables and form parameters: AWS_SECRET_KEY=VALUE, SSHPASS=VALUE, vncticket=VALUE, &sig=VALUE
  [
    new RegExp(`((?:key|ticket|sshpass|psk|[?&](?:sig|signature|auth))=)${secretValue}`, 'gi'),
    `$1${redactedPlaceholder}`,
  ],
  [/\b((?:Authorization|Cookie):\s*)[^"']+/gi, `$1${redactedPlaceholder}`],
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
