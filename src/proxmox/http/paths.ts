/**
 * Prevents names that are inserted into an API path from changing which path is requested.
 *
 * The names of nodes, storages and snapshots come from chat messages and from Proxmox's responses. Without a check, a
 * snapshot called `..` could turn a request about the snapshot into one about its guest. So we validate each argument
 * and then percent-encode it.
 */
import { InvalidName } from '../errors/errors.ts'

/** Matches the path of a volume. A volume ID such as `local:iso/debian.iso` is the only argument allowed a slash. */
const volumePath = /\/storage\/\*\/content\/\*$/

/**
 * Validates and percent-encodes the arguments in an API path.
 * @param path The path as built by `proxmox-api`, which only escapes `/` in arguments.
 * @param template The same path with `*` in place of each argument.
 * @throws InvalidName if an argument is empty, `.` or `..`, or contains a slash, a control character or a lone
 *   surrogate, even in percent-encoded form. No valid node, guest, storage or UPID does.
 */
export function escapePath(path: string, template: string): string {
  const segments = path.split('/')
  const templateSegments = template.split('/')
  if (segments.length !== templateSegments.length) throw new TypeError(`path does not fit ${template}`)

  return segments
    .map((segment, i) => {
      if (templateSegments[i] !== '*') return checkFixedSegment(segment, i)
      const isVolume = i === templateSegments.length - 1 && volumePath.test(template)
      // Restore the slashes in a volume ID, and check each part between them separately.
      return isVolume ? segment.split('%2F').map(escapeArgument).join('/') : escapeArgument(segment)
    })
    .join('/')
}

function checkFixedSegment(segment: string, position: number): string {
  // Position 0 is the empty string before the path's leading slash.
  if (position > 0 && !/^[A-Za-z0-9_-]+$/.test(segment)) throw new TypeError(`no such path: ${JSON.stringify(segment)}`)
  return segment
}

function escapeArgument(value: string): string {
  if (isUnusable(value) || isUnusable(decodeEscapes(value))) {
    throw new InvalidName(`not usable in a path: ${JSON.stringify(value)}`)
  }
  return encodeURIComponent(value)
}

function isUnusable(value: string): boolean {
  return value === '' || value === '.' || value === '..' || /[/\p{Cc}\p{Cs}]/u.test(value)
}

// We can't use `decodeURIComponent` here, because it throws if only some of a text's escapes are valid.
function decodeEscapes(value: string): string {
  return value.replace(/%([\dA-F]{2})/gi, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)))
}
