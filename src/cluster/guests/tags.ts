/** Converts the tags that a user typed into the form in which Proxmox stores them. */
import type { Proxmox } from '../../proxmox/port.ts'
import { isOn, parseList, parseOptions } from './config/grammar.ts'

/**
 * Returns the tags sorted, deduplicated and in lower case (`Web,lab` becomes `lab;web`). Keeps the case if the
 * cluster's tag style is case-sensitive. Returns `undefined` for `none` or no input.
 */
export async function formatTags(
  proxmox: Pick<Proxmox, 'tagStyle'>,
  typed: string | undefined,
  signal: AbortSignal,
): Promise<string | undefined> {
  if (typed === undefined || typed === 'none') return undefined

  const lowerCase = typed.toLowerCase()
  // Only ask Proxmox for the tag style if the input has upper-case letters.
  const keepsCase = typed !== lowerCase && (await isCaseSensitive(proxmox, signal))
  const tags = new Set(parseList(keepsCase ? typed : lowerCase))
  return [...tags].sort().join(';')
}

async function isCaseSensitive(proxmox: Pick<Proxmox, 'tagStyle'>, signal: AbortSignal): Promise<boolean> {
  const style = await proxmox.tagStyle({ signal })
  const options = typeof style === 'string' ? parseOptions(style) : style
  return isOn(options['case-sensitive'])
}
