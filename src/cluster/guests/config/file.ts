/**
 * Parses a guest's configuration file, which has one `key: value` pair per line. We need this for backups: the API
 * returns an existing guest's configuration already parsed, but the configuration in a backup only as text.
 */
import type { GuestConfig } from '../../../proxmox/port.ts'

/**
 * Converts the text of a configuration file to the same shape that the API returns for an existing guest. Ignores
 * snapshots and pending changes.
 */
export function parseConfigFile(text: string): GuestConfig {
  // Keep only the main section. Snapshots and pending changes follow it, in sections that begin with `[name]`.
  const [mainSection = ''] = text.split(/^\[/m)

  const config: GuestConfig = {}
  const lxcPairs: [string, string][] = []
  for (const [, key = '', value = ''] of mainSection.matchAll(/^([a-z][\w.-]*)[ \t]*[:=](.*)$/gm)) {
    if (key.startsWith('lxc.')) lxcPairs.push([key, value.trim()])
    else config[key] = value.trim()
  }
  // Raw `lxc.*` keys may repeat, so they are kept as a JSON list of pairs under the single key `lxc`.
  if (lxcPairs.length > 0) config.lxc = JSON.stringify(lxcPairs)

  // The description is stored as comment lines. Skip the comments that the backup itself adds, such as `#qmdump#…`.
  const comments = [...mainSection.matchAll(/^#(?!qmdump#|vzdump#)(.*)$/gm)].map(([, line = '']) => decodeComment(line))
  if (comments.length > 0) config.description = `${comments.join('\n')}\n`

  return config
}

/** Decodes the percent-encoding that Proxmox applies to special characters in comment lines. */
const decodeComment = (line: string): string =>
  line.replace(/(?:%[\da-f]{2})+/gi, (bytes) => Buffer.from(bytes.replaceAll('%', ''), 'hex').toString())
