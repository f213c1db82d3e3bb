/**
 * Decides whether a download must be unpacked, and whether Proxmox can do that. `storage download` and blueprints use
 * it.
 *
 * Proxmox saves whatever bytes it gets under the name that it is given, and no VM boots from a packed image. With the
 * parameter `compression` it unpacks the file first, but only for the content type `iso` and only four formats. It
 * verifies a checksum before it unpacks, so the checksum is that of the packed file.
 */
import { isVersionAtLeast, type Version } from '../../proxmox/replies/cluster.ts'
import { decodeIfValid, detectContentType } from './download.ts'

export const compressions = ['gz', 'lzo', 'zst', 'bz2'] as const
export type Compression = (typeof compressions)[number]

/** The first releases with libpve-storage-perl 8.0.3, which added `compression`, and 8.2.6, which added bzip2. */
const firstVersions: Record<Compression, { major: number; minor: number }> = {
  gz: { major: 8, minor: 1 },
  lzo: { major: 8, minor: 1 },
  zst: { major: 8, minor: 1 },
  bz2: { major: 8, minor: 3 },
}

const compressionAliases: Readonly<Record<string, Compression>> = { gzip: 'gz', bzip2: 'bz2', zstd: 'zst' }

/** Matches all endings of a packed file together, so that `a.tar.gz` is an archive and not a file packed with gzip. */
const packedEndings = /(?:\.(?:gz|gzip|lzo|zst|zstd|bz2|bzip2|xz|lzma|lz4|lz|z|zip|7z|rar|tar|tgz|tbz2?|txz|tzst))+$/i

const endingsByMimeType: Readonly<Record<string, string>> = {
  gzip: 'gz',
  bzip2: 'bz2',
  zstd: 'zst',
  lzop: 'lzo',
  xz: 'xz',
  zip: 'zip',
  'zip-compressed': 'zip',
  '7z-compressed': '7z',
}

export type Unpacking =
  | { kind: 'not-packed' }
  | { kind: 'unpacked'; compression: Compression }
  | { kind: 'packed-disk' | 'unknown-packing'; ending: string }
  | { kind: 'needs-newer-version'; ending: string; needed: string }

/** Returns `bz2` for `a.iso.bz2`, and undefined if the name is not that of a packed file. */
const findPackedEnding = (name: string): string | undefined => packedEndings.exec(name)?.[0].slice(1).toLowerCase()

const withoutPackedEnding = (name: string): string => name.replace(packedEndings, '')

/** Returns the name on the storage, such as `a.iso` for `a.iso.bz2`. A container template stays packed. */
export const toStoredName = (name: string): string =>
  detectContentType(name) === 'vztmpl' ? name : withoutPackedEnding(name)

/**
 * Decides how a file gets from a URL to a storage.
 * @param name the file name from `chooseFileName`. Its ending tells the packing if the URL does not.
 */
export function decideUnpacking(url: URL, name: string, version: Version): Unpacking {
  const content = detectContentType(toStoredName(name))
  if (content === 'vztmpl') return { kind: 'not-packed' }

  const sourceName = findSourceName(url)
  const ending = findPackedEnding(sourceName) ?? findPackedEnding(name)
  if (ending === undefined) return { kind: 'not-packed' }

  const isDiskImage = content === 'import' || detectContentType(withoutPackedEnding(sourceName)) === 'import'
  if (isDiskImage) return { kind: 'packed-disk', ending }

  const compression = compressions.find((known) => known === ending) ?? compressionAliases[ending]
  if (compression === undefined) return { kind: 'unknown-packing', ending }

  const first = firstVersions[compression]
  if (isVersionAtLeast(version, first)) return { kind: 'unpacked', compression }
  return { kind: 'needs-newer-version', ending, needed: `${first.major}.${first.minor}` }
}

/**
 * Returns the file that a URL names. Some sites have it elsewhere than at the end: `/a.iso.gz/download`, `?f=a.iso.gz`.
 */
function findSourceName(url: URL): string {
  const segments = url.pathname.split('/').map(decodeIfValid)
  const last = segments.at(-1) ?? ''
  const namesImage = (part: string): boolean => detectContentType(withoutPackedEnding(part)) !== undefined
  return [last, ...url.searchParams.values(), ...segments].find(namesImage) ?? last
}

/** Returns the ending of the packing that a web server announces for a file, or undefined if it announces none. */
export function findAnnouncedPacking({ filename = '', mime = '' }: { filename?: string; mime?: string }) {
  const ending = findPackedEnding(filename)
  if (ending !== undefined) return ending

  // Servers often send a wrong media type, so it counts only if the file name says nothing.
  if (detectContentType(filename) !== undefined) return undefined
  const subtype = /^application\/(?:x-)?([\w-]+)/.exec(mime.toLowerCase())?.[1] ?? ''
  return Object.hasOwn(endingsByMimeType, subtype) ? endingsByMimeType[subtype] : undefined
}
