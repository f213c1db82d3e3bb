/** Compares what Quorum has answered or offered with the commands that a line is labelled with. */
import type { Message } from '../../../src/core/message.ts'
import { tryReadLine } from '../../../src/orders/read-order.ts'
import { readArguments } from '../../../src/syntax/parse.ts'
import { catalogue } from '../../commands/fixtures/harness.ts'

export function parse(line: string) {
  const read = tryReadLine(line, catalogue)
  if (!read || read.isGroupAlone) return undefined
  const { given, faults } = readArguments(read.rest, read.entry.command)
  return faults.length === 0 ? { ...read.entry, values: given.values } : undefined
}

/** The line may have more arguments than its label, and `4096` is the same memory as `4G`. */
export function isMeant(line: string, labels: string[]): boolean {
  const order = parse(line)
  if (!order) return false

  const meaningOf = (name: string, value = '') =>
    JSON.stringify(order.command.args.shape[name]?.safeParse(value).data ?? value)
      .toLowerCase()
      .replaceAll(' ', ',')
  const hasValue = ([name, value]: [string, string]) => meaningOf(name, order.values[name]) === meaningOf(name, value)
  return labels.map(parse).some((label) => label?.path === order.path && Object.entries(label.values).every(hasValue))
}

/** The line that the card answers: the one it teaches, the one that it refuses, or the typed one. */
export function answeredLine(typed: string, card: Message): string {
  const taught = /`\/pve ([^`]+)`$/.exec(card.text ?? '')?.[1]
  if (/^(?:Hi|Hola)\b/.test(card.title)) return 'hello'
  if (/^(?:You're welcome|De nada)/.test(card.title)) return 'hello thanks'
  if (card.title === 'Te respondo en español') return 'language es'
  if (card.title === 'I answer you in English') return 'language en'
  if (/^(?:Command|Comando):/m.test(card.text ?? '') && taught) return taught
  if (/^(?:unknown-command|unknown-meaning|left-over|bad-argument)/.test(card.error?.code ?? '')) return ''
  return card.error ? card.title : typed
}
