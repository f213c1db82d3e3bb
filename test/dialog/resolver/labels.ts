/**
 * Helpers for scoring the bot against labelled test data, in which each free-text message lists the commands that would
 * be a correct interpretation.
 */
import type { Message } from '../../../src/core/message.ts'
import { tryReadLine } from '../../../src/orders/read-order.ts'
import { readArguments } from '../../../src/syntax/parse.ts'
import { catalogue } from '../../commands/fixtures/harness.ts'

/** Parses a command line. Returns `undefined` if it isn't a command or its arguments can't be read. */
export function parse(line: string) {
  const read = tryReadLine(line, catalogue)
  if (!read || read.isGroupAlone) return undefined
  const { given, faults } = readArguments(read.rest, read.entry.command)
  return faults.length === 0 ? { ...read.entry, values: given.values } : undefined
}

/**
 * Returns whether the command `line` matches one of the `labels`. It may have more arguments than the label, and values
 * are compared after parsing, so a memory of `4096` equals `4G`.
 */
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

/**
 * Works out from the bot's reply which command it took the message for. That is the command that the reply shows, the
 * one that it rejects, or else the message itself. Returns an empty string if the bot didn't understand.
 */
export function answeredLine(typed: string, card: Message): string {
  const shownCommand = /`\/pve ([^`]+)`$/.exec(card.text ?? '')?.[1]
  if (/^(?:Hi|Hola)\b/.test(card.title)) return 'hello'
  if (/^(?:You're welcome|De nada)/.test(card.title)) return 'hello thanks'
  if (card.title === 'Te respondo en español') return 'language es'
  if (card.title === 'I answer you in English') return 'language en'
  if (/^(?:Command|Comando):/m.test(card.text ?? '') && shownCommand) return shownCommand
  if (card.kind || /^(?:unknown-command|left-over|bad-argument)/.test(card.error?.code ?? '')) return ''
  return (card.error && card.request?.line) ?? typed
}
