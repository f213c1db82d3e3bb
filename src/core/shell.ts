/**
 * Writes the shell lines that Quorum suggests to people, who paste them into a root shell on a node.
 *
 * Their values, such as the name of a volume, come from the chat or from Proxmox. So each is quoted, and cannot add a
 * command of its own.
 */
import { interpolateUnchecked } from './language.ts'
import type { Values } from './placeholders.ts'

/** One word of a shell line that people paste. Single quotes also prevent the history expansion of `!`. */
export function quoteForShell(value: string): string {
  if (/^[\w.,:=/@%+-]+$/.test(value)) return value
  // Empty quotes separate backticks, because three in a row would end the code block that a chat shows the line in.
  return `'${value.replaceAll("'", `'\\''`).replace(/`(?=`)/g, "`''")}'`
}

/** A template tag that quotes every value: shellLine`pvesm free ${volid}`. */
export const shellLine = (parts: TemplateStringsArray, ...values: (string | number)[]): string =>
  String.raw({ raw: parts }, ...values.map((value) => quoteForShell(String(value))))

/** The programs that next steps suggest. None of them is also a command in the chat. */
const shellProgram =
  /^(?:pve(?:sh|sm|um|cm|am|node|ceph)|qm|pct|ha-manager|vzdump|ssh|nc|ping|ls|rm|curl|showmount|smbclient|iscsiadm|zfs|zpool|lvs|pvs|vgs|systemctl|journalctl|xargs) /

export const isShellLine = (text: string): boolean => shellProgram.test(text)

/** `interpolate` for a next step. Values are quoted in its shell lines: the step itself up to `   # `, or parts in backticks. */
export function interpolateHint(template: string, values: Values): string {
  const definedValues = Object.entries(values).filter(([, value]) => value !== undefined)
  const quoted = Object.fromEntries(definedValues.map(([key, value]) => [key, quoteForShell(String(value))]))
  return template
    .split(/(`|(?<! ) {2,}# )/)
    .map((part) => interpolateUnchecked(part, isShellLine(part) ? quoted : values))
    .join('')
}

/** Parameters of the API as options of `qm`, `pct` or `pvesh`. */
export const shellOptions = (params: Readonly<Record<string, string | number | boolean | undefined>>): string =>
  Object.entries(params)
    .filter(([, value]) => value !== undefined)
    .map(([key, value]) => `--${key} ${quoteForShell(String(typeof value === 'boolean' ? Number(value) : value))}`)
    .join(' ')
