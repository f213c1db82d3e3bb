/**
 * Helpers for the component trees (containers, text, buttons and so on) in Discord messages and modals. They're used by
 * the fake Discord server and by tests that inspect what the bot posted.
 */
import { type Fields, fields, list, string } from '../slack/fields.ts'

/** Discord's component types (see components/reference in its docs). */
export const Component = {
  actionRow: 1,
  button: 2,
  stringSelect: 3,
  textInput: 4,
  section: 9,
  textDisplay: 10,
  thumbnail: 11,
  mediaGallery: 12,
  file: 13,
  separator: 14,
  container: 17,
  label: 18,
} as const

/** Flattens a component tree into a list, with each parent before its children. */
export function flat(components: unknown): Fields[] {
  return list(components)
    .map(fields)
    .flatMap((component) => {
      const inner = [component.component, component.accessory].filter((item) => item !== undefined && item !== null)
      return [component, ...flat(component.components), ...flat(inner)]
    })
}

/** Returns a copy in which each component without an `id` gets the next free number, as Discord does. */
export function withIds(components: unknown): Fields[] {
  const taken = new Set(flat(components).map(({ id }) => id))
  let next = 0
  const nextFreeId = (): number => {
    do next += 1
    while (taken.has(next))
    return next
  }
  const assign = (component: unknown): Fields => {
    const copy: Fields = { ...fields(component) }
    copy.id = copy.id || nextFreeId()
    if (copy.components !== undefined) copy.components = list(copy.components).map(assign)
    if (copy.component) copy.component = assign(copy.component)
    if (copy.accessory) copy.accessory = assign(copy.accessory)
    return copy
  }
  return list(components).map(assign)
}

/** Returns the contents of all text displays, in order. */
export const textsIn = (components: unknown): string[] =>
  flat(components)
    .filter(({ type }) => type === Component.textDisplay)
    .map(({ content }) => string(content))

/** Returns the enabled buttons that have a `custom_id`. */
export const buttonsIn = (components: unknown): { customId: string; label: string; style: number }[] =>
  flat(components)
    .filter(({ type, custom_id, disabled }) => type === Component.button && custom_id && disabled !== true)
    .map(({ custom_id, label, style }) => ({ customId: string(custom_id), label: string(label), style: Number(style) }))
