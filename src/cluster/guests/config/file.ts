/**
 * Parses a guest's configuration file, such as the one inside a backup. It has a `key: value` on each line. The API
 * returns a live guest's configuration already parsed, but that of a backup only as text.
 */
import type { GuestConfig } from '../../../proxmox/port.ts'

/**
 * Converts the text of a configuration file, as a backup holds it, to the form in which the API returns a configuration.
 * Snapshots and pending changes are left out.
 */
export function parseConfigFile(text: string): GuestConfig {
  // Each snapshot and the pending changes have a section of their own, which begins with `[name]`.
  const [mainSection = ''] = text.split(/^\[/m)

  const config: GuestConfig = {}
  const lxcPairs: [string, string][] = []
  for (const [, key = '', value = ''] of mainSection.matchAll(/^([a-z][\w.-]*)[ \t]*[:=](.*)$/gm)) {
    if (key.startsWith('lxc.')) lxcPairs.push([key, value.trim()])
    else config[key] = value.trim()
  }
  if (lxcPairs.length > 0) config.lxc = JSON.stringify(lxcPairs)

  // The description is stored as comments. A backup of a VM adds comments of its own about the disks.
  const comments = [...mainSection.matchAll(/^#(?!qmdump#|vzdump#)(.*)$/gm)].map(([, line = '']) => decodeComment(line))
  if (comments.length > 0) config.description = `${comments.join('\n')}\n`

  return config
}

/** Proxmox percent-encodes special characters in these comments. */
const decodeComment = (line: string): string =>
  line.replace(/(?:%[\da-f]{2})+/gi, (bytes) => Buffer.from(bytes.replaceAll('%', ''), 'hex').toString())
