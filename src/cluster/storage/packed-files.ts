/**
 * Decides whether a download such as `installer.iso.bz2` has to be decompressed, and whether Proxmox can do that. Used
 * by `storage download` and by blueprints.
 *
 * Proxmox saves whatever bytes it receives under the given name, and a VM can't boot from a compressed image. With the
 * `compression` parameter it decompresses the file first, but only for the content type `iso` and only in four formats.
 * It verifies the checksum before decompressing, so the checksum must be that of the compressed file.
 */
import { isVersionAtLeast, type Version } from '../../proxmox/replies/cluster.ts'
import { decodeIfValid, detectContentType } from './download.ts'

export const compressions = ['gz', 'lzo', 'zst', 'bz2'] as const
export type Compression = (typeof compressions)[number]

/**
 * The first Proxmox VE release that supports each format. These ship libpve-storage-perl 8.0.3, which added
 * `compression`, and 8.2.6, which added bzip2.
 */
const firstVersions: Record<Compression, { major: number; minor: number }> = {
  gz: { major: 8, minor: 1 },
  lzo: { major: 8, minor: 1 },
  zst: { major: 8, minor: 1 },
  bz2: { major: 8, minor: 3 },
}

const compressionAliases: Readonly<Record<string, Compression>> = { gzip: 'gz', bzip2: 'bz2', zstd: 'zst' }

/** Matches all trailing compression and archive extensions at once, so that `a.tar.gz` isn't taken for plain gzip. */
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

/**
 * How a download is handled. `unpacked` means that Proxmox will decompress it. In the last three cases it can't: the
 * file is a disk image, the format is unsupported, or Proxmox is too old. `ending` is the file extension.
 */
export type Unpacking =
  | { kind: 'not-packed' }
  | { kind: 'unpacked'; compression: Compression }
  | { kind: 'packed-disk' | 'unknown-packing'; ending: string }
  | { kind: 'needs-newer-version'; ending: string; needed: string }

/** Returns the compression extension, such as `bz2` for `a.iso.bz2`, or `undefined` if there is none. */
const findPackedEnding = (name: string): string | undefined => packedEndings.exec(name)?.[0].slice(1).toLowerCase()

const withoutPackedEnding = (name: string): string => name.replace(packedEndings, '')

/** Returns the file's name on the storage, such as `a.iso` for `a.iso.bz2`. Container templates stay compressed. */
export const toStoredName = (name: string): string =>
  detectContentType(name) === 'vztmpl' ? name : withoutPackedEnding(name)

/**
 * Decides whether the file at `url` needs decompressing, and whether this Proxmox version can do it.
 * @param name The file name from `chooseFileName`. We use its extension if the URL doesn't reveal the compression.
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

  const minVersion = firstVersions[compression]
  if (isVersionAtLeast(version, minVersion)) return { kind: 'unpacked', compression }
  return { kind: 'needs-newer-version', ending, needed: `${minVersion.major}.${minVersion.minor}` }
}

/** Returns the file name in a URL. It isn't always at the end, as in `/a.iso.gz/download` or `?f=a.iso.gz`. */
function findSourceName(url: URL): string {
  const segments = url.pathname.split('/').map(decodeIfValid)
  const last = segments.at(-1) ?? ''
  const isImageName = (part: string): boolean => detectContentType(withoutPackedEnding(part)) !== undefined
  return [last, ...url.searchParams.values(), ...segments].find(isImageName) ?? last
}

/** Returns the compression extension implied by a web server's file name or media type, or `undefined` if none is. */
export function findAnnouncedPacking({ filename = '', mime = '' }: { filename?: string; mime?: string }) {
  const ending = findPackedEnding(filename)
  if (ending !== undefined) return ending

  // Servers often send the wrong media type, so only use it if the file name is inconclusive.
  if (detectContentType(filename) !== undefined) return undefined
  const subtype = /^application\/(?:x-)?([\w-]+)/.exec(mime.toLowerCase())?.[1] ?? ''
  return Object.hasOwn(endingsByMimeType, subtype) ? endingsByMimeType[subtype] : undefined
}
