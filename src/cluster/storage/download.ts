/**
 * Validates and prepares the download of an ISO image, container template or disk image to a storage.
 *
 * The node fetches the file itself, so we reject URLs with a loopback or link-local host, which would reach the node's
 * own services. We only look at the URL's text and don't resolve hostnames.
 */

import { UserError } from '../../core/errors.ts'
import { redact } from '../../core/redact.ts'
import { quoteForShell, shellOptions } from '../../core/shell.ts'
import { isVersionAtLeast, type Version } from '../../proxmox/replies/cluster.ts'

/** Matches loopback, link-local and unspecified hosts, such as `localhost`, `169.254.0.1`, `0.0.0.0` and `[::1]`. */
const isLocalHost = (host: string) =>
  /^(localhost\.?|.*\.localhost\.?|127\..*|0\..*|169\.254\..*|\[::1?\]|\[fe[89ab].*|\[::ffff:.*)$/i.test(host)

/**
 * Parses a URL that the user typed. Returns `undefined` if it isn't a valid HTTP or HTTPS URL.
 * @throws UserError `url-local`
 */
export function parseDownloadUrl(typedUrl: string): URL | undefined {
  if (!/^https?:\/\//i.test(typedUrl) || !URL.canParse(typedUrl)) return undefined
  const url = new URL(typedUrl)
  if (isLocalHost(url.hostname)) throw new UserError('url-local', { host: url.hostname })
  return url
}

/**
 * Returns the file name to use on the storage: the one that the user typed, or else the URL's last path segment. Like
 * Proxmox, we drop any directory and replace unsupported characters with `_`.
 */
export function chooseFileName(url: URL, typedName: string | undefined): string {
  const lastSegment = url.pathname.split('/').at(-1) ?? ''
  const name = (typedName ?? decodeIfValid(lastSegment)).replace(/^.*[/\\]/, '').replace(/[^-a-zA-Z0-9_.]/g, '_')
  // Proxmox only accepts a disk image if its extension is lowercase.
  return detectContentType(name) === 'import' ? name.replace(/\.\w+$/, (extension) => extension.toLowerCase()) : name
}

export function decodeIfValid(text: string): string {
  try {
    return decodeURIComponent(text)
  } catch {
    return text
  }
}

/** Returns the Proxmox content type for a file's extension: ISO image, container template or disk image (`import`). */
export function detectContentType(name: string): 'iso' | 'vztmpl' | 'import' | undefined {
  if (/.\.(iso|img)$/i.test(name)) return 'iso'
  if (/.\.tar\.(gz|xz|zst|bz2)$/i.test(name)) return 'vztmpl'
  return /.\.(qcow2|raw|vmdk|ova)$/i.test(name) ? 'import' : undefined
}

/** Returns whether this Proxmox version can download a plain disk image and create a VM from it. */
export const supportsDiskImages = (version: Version): boolean => isVersionAtLeast(version, { major: 8, minor: 4 })

const algorithmByHexLength: Readonly<Record<number, string>> = {
  32: 'md5',
  40: 'sha1',
  56: 'sha224',
  64: 'sha256',
  96: 'sha384',
  128: 'sha512',
}

export interface Checksum {
  algorithm: string
  sum: string
}

/** Parses a hex checksum, inferring the algorithm from its length. Returns `undefined` if the text isn't one. */
export function parseChecksum(text: string): Checksum | undefined {
  const algorithm = /^[0-9a-f]+$/i.test(text) ? algorithmByHexLength[text.length] : undefined
  return algorithm === undefined ? undefined : { algorithm, sum: text.toLowerCase() }
}

interface Download {
  node: string
  storage: string
  content: string
  name: string
  url: string
  checksum?: Checksum | undefined
  compression?: string | undefined
}

/** Returns the shell command that performs the same download, with a placeholder for any secret in the URL. */
export function downloadLine({ node, storage, content, name, url, checksum, compression }: Download): string {
  const path = quoteForShell(`/nodes/${node}/storage/${storage}/download-url`)
  const params = {
    content,
    filename: name,
    url: redact(url),
    compression,
    'checksum-algorithm': checksum?.algorithm,
    checksum: checksum?.sum,
  }
  return `pvesh create ${path} ${shellOptions(params)}`
}
