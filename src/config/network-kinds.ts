/**
 * The schemas for values in quorum.yaml that refer to external things: addresses, URLs, files and certificates.
 *
 * Users paste these from browsers and terminals, so we accept endpoints, fingerprints and MAC addresses in all their
 * common formats and normalize them. For example, the endpoint `10.0.0.1` and the address bar's
 * `https://10.0.0.1:8006/#v1:0` both become `https://10.0.0.1:8006`.
 */
import { accessSync, constants, statSync } from 'node:fs'
import { resolve } from 'node:path'
import { hostAndPort, hostOf, isLoopback } from './address.ts'
import { leaf, rejectValue } from './kinds.ts'
import { describeReadError } from './references.ts'

export const listenAddress = leaf(
  'an address and a port',
  'Write ADDRESS:PORT, for example 127.0.0.1:8484 or [::1]:8484; 0.0.0.0 is every address of this machine.',
  hostAndPort,
)

export const tcpAddress = leaf('an address and a port', 'Write ADDRESS:PORT, for example 10.0.0.50:3389.', (text) => {
  const address = hostAndPort(text)
  // Port 0 means "any free port" when listening, but we can't connect to it.
  return address?.port === 0 ? undefined : address
})

function parseUrl(text: string): URL {
  if (!/^https?:\/\//i.test(text) || !URL.canParse(text)) rejectValue('must be a URL that begins with https://')

  const url = new URL(text)
  if (url.username !== '' || url.password !== '') {
    rejectValue('holds a user name or password', 'Take them out of the URL: it is shown in logs and messages.')
  }
  return url
}

/** A Proxmox node's address, normalized to `https://host:port`. The port defaults to 8006. */
export const endpoint = leaf('an address of a node', 'Write https://ADDRESS:8006.', (text) => {
  const url = parseUrl(text.includes('//') ? text.trim() : `https://${text.trim()}`)
  if (url.protocol !== 'https:') {
    rejectValue(
      'is not https: Proxmox answers its API only over TLS, and over http the token would travel in clear',
      'Write https://; a self-signed certificate is trusted by tls.fingerprints or tls.ca.',
    )
  }

  // Allow a `#` fragment, where the Proxmox web UI keeps its state, and the `/api2/json` path that other tools expect.
  if (!/^\/(?:api2\/json\/?)?$/.test(url.pathname) || url.search !== '') {
    rejectValue('has something after the port', 'Write https://ADDRESS:8006 alone; the path /api2/json is added.')
  }

  // The URL parser drops the default https port, so look for an explicit `:443` in the original text.
  const port = url.port || (/^[^#]*:443(?:[/#]|$)/.test(text) ? '443' : '8006')
  return `https://${url.hostname}:${port}`
})

/** A URL that is safe to display, because it contains no user name or password. */
export const url = leaf('a URL', 'Write the whole address: https://…', (text) => parseUrl(text).href)

/** The URL of a device that we send credentials to, which must therefore use https. */
export const httpsUrl = leaf('a URL with https', 'Write the whole address: https://…', (text) => {
  const parsedUrl = parseUrl(text)
  return parsedUrl.protocol === 'https:' ? parsedUrl.href : undefined
})

/** A URL that we send secrets to. It must use https, unless it points to this machine. */
export const safeUrl = leaf('a URL', 'Write the whole address: https://…', (text) => parseSafeUrl(text).href)

export function parseSafeUrl(text: string): URL {
  const parsedUrl = parseUrl(text)
  if (parsedUrl.protocol !== 'https:' && !isLoopback(hostOf(parsedUrl))) {
    rejectValue('is http to another machine, and secrets go there', 'Write https://; http is taken for 127.0.0.1 only.')
  }
  return parsedUrl
}

/** The URL at which users reach the bot, without a trailing slash. */
export const publicUrl = leaf('a URL', 'Write https://NAME, as people open it.', (text) => {
  const parsedUrl = parseSafeUrl(text)
  if (parsedUrl.search !== '' || parsedUrl.hash !== '')
    rejectValue('has a ? or # part', 'Write https://NAME alone, or with a path.')
  // The path becomes that of the web chat's cookie, where a semicolon would end it.
  if (parsedUrl.pathname.includes(';')) rejectValue('has a ; in its path', 'Choose a path without one.')
  return parsedUrl.href.replace(/\/+$/, '')
})

/** The base URL of a chat platform's API. It must end in `ending`, because the client library appends paths to it. */
export const apiUrl = (ending: '/api/' | '/api') =>
  leaf('a URL', `Write https://NAME${ending}.`, (text) => {
    const base = parseSafeUrl(text).href.replace(/\/+$/, '')
    if (!base.endsWith('/api')) rejectValue(`does not end in ${ending}`)
    return ending === '/api/' ? `${base}/` : base
  })

/** A file path, resolved against `folder`. Set `mustBeReadable` only for the process that actually reads the file. */
export const file = (folder: string, { mustBeReadable }: { mustBeReadable: boolean }) =>
  leaf('the path of a file', `Write a path; a relative one starts at ${folder}.`, (text) => {
    if (text === '') return undefined

    const path = resolve(folder, text)
    if (mustBeReadable) requireReadable(path)
    return path
  })

/** A folder path, resolved against `folder`. The folder doesn't have to exist yet. */
export const folderPath = (folder: string) =>
  leaf('the path of a folder', `Write a path; a relative one starts at ${folder}.`, (text) =>
    text === '' ? undefined : resolve(folder, text),
  )

function requireReadable(path: string): void {
  try {
    accessSync(path, constants.R_OK)
    if (statSync(path).isFile()) return
  } catch (error) {
    rejectValue(
      `names the file ${path}, which ${describeReadError(error)}`,
      `Check the path, and who may read it: ls -l ${path}`,
    )
  }
  rejectValue(`names ${path}, which is not a file`, 'Name the PEM file itself.')
}

/** A SHA-256 fingerprint, normalized to the format that Proxmox shows: uppercase with colons. */
export const fingerprint = leaf(
  "a certificate's SHA-256 fingerprint",
  'Copy it from the node: System → Certificates, or pvenode cert info.',
  (text) => {
    // Strip separators and a label such as `SHA256 Fingerprint=`, which `openssl` prints.
    const hex = text
      .trim()
      .replace(/^(?:sha-?(?:256|1))? ?(?:fingerprint)? ?[=:]?/i, '')
      .replace(/[\s:-]/g, '')
      .toUpperCase()

    if (/^[\dA-F]{40}$/.test(hex)) rejectValue('is a SHA-1 fingerprint, which can be forged')
    return /^[\dA-F]{64}$/.test(hex) ? joinBytesWithColons(hex) : undefined
  },
)

/** A MAC address, normalized to lowercase with colons. */
export const mac = leaf('a MAC address', 'Write it as bc:24:11:0a:0b:0c.', (text) => {
  const isWellFormed = /^[\da-f]{2}([:-][\da-f]{2}){5}$/i.test(text) || /^[\da-f]{12}$/i.test(text)
  return isWellFormed ? joinBytesWithColons(text.replace(/[:-]/g, '').toLowerCase()) : undefined
})

const joinBytesWithColons = (hex: string): string => (hex.match(/../g) ?? []).join(':')
