/**
 * The keys that `vm key` can press. Letters and digits are deliberately missing, so that nobody types a password
 * through the chat.
 */
export const functionKeys = ['f1', 'f2', 'f3', 'f4', 'f5', 'f6', 'f7', 'f8', 'f9', 'f10', 'f11', 'f12'] as const

/** Keep this list to 25 entries, which is the most choices that Discord will offer. */
export const keys = [
  ...['enter', 'esc', 'space', 'tab', 'backspace', 'up', 'down', 'left', 'right', 'shift'],
  ...functionKeys,
  ...['ctrl-c', 'ctrl-alt-delete'],
] as const
export type Key = (typeof keys)[number]

const keysByAlias: ReadonlyMap<string, Key> = new Map([
  ['ret', 'enter'],
  ['return', 'enter'],
  ['escape', 'esc'],
  ['spc', 'space'],
  ['ctrl-alt-del', 'ctrl-alt-delete'],
])

/** Converts a typed key name to its canonical form, so `Ctrl+Alt+Del` becomes `ctrl-alt-delete`. */
export function normalizeKey(typed: string): string {
  const name = typed.toLowerCase().replace(/[+ ]/g, '-')
  return keysByAlias.get(name) ?? name
}

const qemuNames: Partial<Record<Key, string>> = { enter: 'ret', space: 'spc' }

export const toQemuName = (key: Key): string => qemuNames[key] ?? key
