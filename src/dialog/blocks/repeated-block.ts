/**
 * Asks before a pasted block runs a second time while its first run has not ended, as after a double paste.
 * block-buttons.ts takes the answer.
 */
import { answerCardKey } from '../../core/cards/card-keys.ts'
import { CardStage } from '../../core/cards/outbox.ts'
import { listBlockLines } from '../../core/cards/rest-of-block.ts'
import { defineTexts, interpolate } from '../../core/language.ts'
import type { Message } from '../../core/message.ts'
import { redact } from '../../core/redact.ts'
import type { DispatchServices, TypedLine } from '../../orders/events.ts'
import { tryReadLine } from '../../orders/read-order.ts'
import { readOutcome } from '../../orders/waiting/order-outcome.ts'
import { readArguments } from '../../syntax/parse.ts'
import { readLocaleForLine } from '../resolver/guess-line.ts'
import { answerAsNotRun, type BlockVerdict, toRequest } from './block-lines.ts'

const texts = defineTexts({
  en: {
    title: 'This block is still running. Run it again?',
    says: 'The same block was pasted before, and `{line}` has not ended.',
    runAgain: 'Run it again',
    hasSecret: 'One of its lines holds a secret, so paste it again when it has ended.',
  },
  es: {
    title: 'Este bloque sigue en curso. ¿Ejecutarlo otra vez?',
    says: 'El mismo bloque ya se pegó antes, y `{line}` no ha terminado.',
    runAgain: 'Ejecutar otra vez',
    hasSecret: 'Una de sus líneas contiene un secreto, así que pégalo de nuevo cuando termine.',
  },
})

/**
 * Hashes a block's parsed commands and its cluster, to recognize a block that is pasted twice. The hash is the same for
 * another user, for an alias of a command, and for another order of its arguments.
 */
export function identifyBlock(lines: readonly TypedLine[], { catalogue, channels, hash }: DispatchServices): string {
  const commands = lines.map(({ text }) => {
    const read = tryReadLine(text, catalogue)
    if (!read) return text

    const { values, ...options } = readArguments(read.rest, read.entry.command).given
    return [read.entry.path, Object.entries(values).sort(), options]
  })
  return hash([channels.clusterOf(lines[0]!.target) ?? '', commands])
}

/** @param earlierPastes the cards of each earlier paste of this block */
export async function askIfStillRunning(
  lines: readonly TypedLine[],
  earlierPastes: readonly string[][],
  services: DispatchServices,
): Promise<BlockVerdict> {
  if (earlierPastes.length === 0) return 'may-run'

  // A message that is delivered again after a crash keeps its first verdict. The question is stored first, and is the
  // only card of a block that has an expiry.
  const [first, ...others] = lines as [TypedLine, ...TypedLine[]]
  const key = answerCardKey(first, services)
  const shown = await services.outbox.find(key)
  if (shown && shown.block?.expiresAtMs === undefined) return 'may-run'

  const openLine = await findOpenLine(earlierPastes.flat(), services)
  if (!shown && openLine === undefined) return 'may-run'

  const locale = await readLocaleForLine(first, services)
  const { language } = locale
  const says = interpolate(texts[language].says, { line: openLine ?? '…' })
  if (!shown) {
    const { identity: onlyTo, target, thread } = first
    const message = buildQuestion(lines, says, language, services)
    const block = {
      lines: lines.map(({ text }) => redact(text)),
      expiresAtMs: services.now() + services.decisionTimeoutMs,
    }
    const card = { key, target, language, onlyTo, block, message, order: CardStage.waiting }
    await services.outbox.put(thread === undefined ? card : { ...card, thread, message: { ...message, thread } })
  }

  for (const line of others) await answerAsNotRun(toRequest(line, locale, services), { says, shownCard: key }, services)
  return 'answered'
}

function buildQuestion(
  lines: readonly TypedLine[],
  says: string,
  language: keyof typeof texts,
  { strings }: DispatchServices,
): Message {
  const { title, runAgain, hasSecret } = texts[language]
  // The lines are stored with the button, so a block with a secret gets none.
  if (lines.some(({ text }) => redact(text) !== text)) {
    return { title, state: 'refused', error: { code: 'line-dropped', says, hint: hasSecret } }
  }

  return {
    title,
    state: 'waiting',
    text: `${says}\n${listBlockLines(lines.map(({ text }) => text))}`,
    actions: [
      { id: 'confirm', label: runAgain },
      { id: 'cancel', label: strings[language].actions.cancel },
    ],
  }
}

/** Returns the first of these lines that has not ended, including the lines that a button of theirs has started. */
async function findOpenLine(cards: readonly string[], services: DispatchServices): Promise<string | undefined> {
  for (const key of cards) {
    const card = await services.outbox.find(key)
    // Each student has a cluster of their own, and the question's button would act on a real one.
    if (!card || card.student !== undefined) continue

    const { state, line } = await readOutcome(key, services)
    const openLine = state === 'open' ? line : await findOpenLine(card.block?.startedCards ?? [], services)
    if (openLine !== undefined) return openLine
  }
  return undefined
}
