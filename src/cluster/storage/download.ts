/**
 * Checks a URL from which a node is to download an ISO image, a container template or a disk image.
 *
 * The node fetches the file itself, so a URL that names a loopback or link-local host is refused: it would reach the
 * node's own services. So is one with a login, because the URL is shown in the chat. Only the text is checked; no name
 * is resolved.
 */
import { UserError } from '../../core/errors.ts'
import { quoteForShell, shellOptions } from '../../core/shell.ts'
import { isVersionAtLeast, type Version } from '../../proxmox/replies/cluster.ts'

/** Loopback, link-local and unspecified addresses. */
const isLocalHost = (host: string) =>
  /^(localhost\.?|.*\.localhost\.?|127\..*|0\..*|169\.254\..*|\[::1?\]|\[fe[89ab].*|\[::ffff:.*)$/i.test(host)

/**
 * The URL that was typed; undefined if it is not one.
 * @throws UserError `url-secret`, `url-local`
 */
export function parseDownloadUrl(typedUrl: string): URL | undefined {
  if (!/^https?:\/\//i.test(typedUrl) || !URL.canParse(typedUrl)) return undefined
  const url = new URL(typedUrl)
  if (url.username !== '' || url.password !== '') throw new UserError('url-secret')
  if (isLocalHost(url.hostname)) throw new UserError('url-local', { host: url.hostname })
  return url
}

/**
 * The file name on the storage: the given one, or the last part of the URL. Other characters become `_`, as Proxmox
 * does.
 */
export function chooseFileName(url: URL, typedName: string | undefined): string {
  const lastSegment = url.pathname.split('/').at(-1) ?? ''
  const name = (typedName ?? decodeIfValid(lastSegment)).replace(/^.*[/\\]/, '').replace(/[^-a-zA-Z0-9_.]/g, '_')
  // Proxmox accepts the ending of a disk image only in lower case.
  return detectContentType(name) === 'import' ? name.replace(/\.\w+$/, (ending) => ending.toLowerCase()) : name
}

export function decodeIfValid(text: string): string {
  try {
    return decodeURIComponent(text)
  } catch {
    return text
  }
}

/** The content type for a file ending. */
export function detectContentType(name: string): 'iso' | 'vztmpl' | 'import' | undefined {
  if (/.\.(iso|img)$/i.test(name)) return 'iso'
  if (/.\.tar\.(gz|xz|zst|bz2)$/i.test(name)) return 'vztmpl'
  return /.\.(qcow2|raw|vmdk|ova)$/i.test(name) ? 'import' : undefined
}

/** Returns whether Proxmox can download a single disk image, and create a VM from it. */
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

/** A checksum and its algorithm, which follows from its length. Undefined if the text is not a checksum. */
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

export function downloadLine({ node, storage, content, name, url, checksum, compression }: Download): string {
  const path = quoteForShell(`/nodes/${node}/storage/${storage}/download-url`)
  const params = {
    content,
    filename: name,
    url,
    compression,
    'checksum-algorithm': checksum?.algorithm,
    checksum: checksum?.sum,
  }
  return `pvesh create ${path} ${shellOptions(params)}`
}
