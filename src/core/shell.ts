/**
 * Builds the shell commands that Quorum suggests to users, who paste them into a root shell on a node.
 *
 * Values such as volume names come from the chat or from Proxmox, so we quote each one to prevent command injection.
 */
import { interpolateUnchecked } from './language.ts'
import type { Values } from './placeholders.ts'

/** Quotes a value as one shell word if necessary. Single quotes also prevent history expansion of `!`. */
export function quoteForShell(value: string): string {
  if (/^[\w.,:=/@%+-]+$/.test(value)) return value
  // Separate consecutive backticks with empty quotes, because three in a row would end the chat's code block.
  return `'${value.replaceAll("'", `'\\''`).replace(/`(?=`)/g, "`''")}'`
}

/**
 * A template tag that quotes every interpolated value for the shell.
 * @example
 *     shellLine`pvesm free ${volid}`
 */
export const shellLine = (parts: TemplateStringsArray, ...values: (string | number)[]): string =>
  String.raw({ raw: parts }, ...values.map((value) => quoteForShell(String(value))))

/**
 * Matches the start of a shell command that a hint may suggest, such as `qm start 100`. None of these programs is also
 * a chat command.
 */
const shellProgram =
  /^(?:pve(?:sh|sm|um|cm|am|node|ceph)|qm|pct|ha-manager|vzdump|ssh|nc|ping|ls|mv|rm|curl|showmount|smbclient|iscsiadm|zfs|zpool|lvs|pvs|vgs|systemctl|journalctl|xargs) /

export const isShellLine = (text: string): boolean => shellProgram.test(text)

/**
 * Fills in the placeholders of a hint (the suggested next step after an error), and shell-quotes the values that are
 * inside a shell command. That command can be the hint itself, up to a trailing `# comment`, or a part in backticks.
 */
export function interpolateHint(template: string, values: Values): string {
  const definedValues = Object.entries(values).filter(([, value]) => value !== undefined)
  const quotedValues = Object.fromEntries(definedValues.map(([key, value]) => [key, quoteForShell(String(value))]))
  // Split at backticks, and at a `# ` that follows two or more spaces. The capture group keeps the separators.
  return template
    .split(/(`|(?<! ) {2,}# )/)
    .map((part) => interpolateUnchecked(part, isShellLine(part) ? quotedValues : values))
    .join('')
}

/** Formats API parameters as options for `qm`, `pct` or `pvesh`. For example, `{ force: true }` becomes `--force 1`. */
export const shellOptions = (params: Readonly<Record<string, string | number | boolean | undefined>>): string =>
  Object.entries(params)
    .filter(([, value]) => value !== undefined)
    .map(([key, value]) => `--${key} ${quoteForShell(String(typeof value === 'boolean' ? Number(value) : value))}`)
    .join(' ')
