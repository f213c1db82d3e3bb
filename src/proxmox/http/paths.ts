/**
 * Keeps the names in the path of a call from changing which path is requested.
 *
 * Names of nodes, storages and snapshots come from chat messages and from Proxmox's answers. Unchecked, a snapshot
 * called `..` could turn the path of a snapshot into that of its guest. So each argument is validated and then
 * percent-encoded.
 */
import { InvalidName } from '../errors/errors.ts'

/** A volume, such as `local:iso/debian.iso`, is the only argument that may have a slash. */
const volumePath = /\/storage\/\*\/content\/\*$/

/**
 * Escapes the arguments in the path of a call.
 * @param path as proxmox-api builds it: in the arguments only `/` is escaped
 * @param template the same path with `*` for each argument
 * @throws InvalidName for an argument that is empty, `.` or `..`, or contains a slash, a control character or half of a
 * character, escaped or not: no node, guest, storage or UPID does
 */
export function escapePath(path: string, template: string): string {
  const segments = path.split('/')
  const templateSegments = template.split('/')
  if (segments.length !== templateSegments.length) throw new TypeError(`path does not fit ${template}`)

  return segments
    .map((segment, i) => {
      if (templateSegments[i] !== '*') return checkFixedSegment(segment, i)
      const isVolume = i === templateSegments.length - 1 && volumePath.test(template)
      return isVolume ? segment.split('%2F').map(escapeArgument).join('/') : escapeArgument(segment)
    })
    .join('/')
}

function checkFixedSegment(segment: string, position: number): string {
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

// Not `decodeURIComponent`, which throws for a text in which only some of the escapes are valid.
function decodeEscapes(value: string): string {
  return value.replace(/%([\dA-F]{2})/gi, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)))
}
