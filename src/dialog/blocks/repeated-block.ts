/**
 * Protects against pasting the same commands twice. If a user pastes a "block" (several commands in one message) while
 * an earlier paste of it is still running, we ask "Run it again?" instead of running it. block-buttons.ts handles the
 * response.
 */
import { answerCardKey } from '../../core/cards/card-keys.ts'
import { CardStage } from '../../core/cards/outbox.ts'
import { listBlockLines } from '../../core/cards/rest-of-block.ts'
import { defineTexts, interpolate } from '../../core/language.ts'
import type { Message } from '../../core/message.ts'
import type { DispatchServices, Line } from '../../orders/events.ts'
import { scheduleExpiry } from '../../orders/flow/expiry.ts'
import { readOutcome } from '../../orders/waiting/order-outcome.ts'
import { toRequest } from '../conversation/answers.ts'
import { readLocaleForLine } from '../resolver/guess-line.ts'
import { answerAsNotRun, type BlockVerdict } from './block-lines.ts'

const texts = defineTexts({
  en: {
    title: 'This block is still running. Run it again?',
    says: 'The same block was pasted before, and `{line}` has not ended.',
    runAgain: 'Run it again',
  },
  es: {
    title: 'Este bloque sigue en curso. ¿Ejecutarlo otra vez?',
    says: 'El mismo bloque ya se pegó antes, y `{line}` no ha terminado.',
    runAgain: 'Ejecutar otra vez',
  },
})

/**
 * Hashes a block's parsed commands and its cluster, to recognize a block that is pasted twice. The hash is the same for
 * another user, for an alias of a command, and for another order of its arguments.
 */
export function identifyBlock(lines: readonly Line[], { channels, hash }: DispatchServices): string {
  const commands = lines.map(({ parsed }) => {
    if (!parsed.entry) return parsed.text

    const { values, ...options } = parsed.given
    return [parsed.entry.path, Object.entries(values).sort(), options]
  })
  return hash([channels.clusterOf(lines[0]!.typed.target) ?? '', commands])
}

/**
 * Posts the "Run it again?" question and returns `answered` if an earlier paste hasn't finished. Otherwise returns
 * `may-run`.
 * @param earlierPastes the card keys of each earlier paste of this block
 */
export async function askIfStillRunning(
  lines: readonly Line[],
  earlierPastes: readonly string[][],
  services: DispatchServices,
): Promise<BlockVerdict> {
  if (earlierPastes.length === 0) return 'may-run'

  // If the message is redelivered after a crash, stick to the first decision. The question is stored before any other
  // card and is the only one with an expiry, so an existing card without an expiry means that the block was allowed to
  // run.
  const [first, ...others] = lines as [Line, ...Line[]]
  const key = answerCardKey(first.typed, services)
  const existingCard = await services.outbox.find(key)
  if (existingCard && existingCard.block?.expiresAtMs === undefined) return 'may-run'

  const openLine = await findOpenLine(earlierPastes.flat(), services)
  if (!existingCard && openLine === undefined) return 'may-run'

  const locale = await readLocaleForLine(first, services)
  const { language } = locale
  const says = interpolate(texts[language].says, { line: openLine ?? '…' })
  if (!existingCard) {
    const { identity: onlyTo, target, thread } = first.typed
    const message = buildQuestion(lines, says, language, services)
    const block = {
      lines: lines.map(({ typed }) => typed.text),
      expiresAtMs: services.now() + services.decisionTimeoutMs,
    }
    const card = { key, target, language, onlyTo, block, message, stage: CardStage.waiting }
    await scheduleExpiry(key, services)
    await services.outbox.put(thread === undefined ? card : { ...card, thread })
  }

  for (const line of others) await answerAsNotRun(toRequest(line, locale, services), { says, shownCard: key }, services)
  return 'answered'
}

function buildQuestion(
  lines: readonly Line[],
  says: string,
  language: keyof typeof texts,
  { strings }: DispatchServices,
): Message {
  const { title, runAgain } = texts[language]
  return {
    title,
    state: 'waiting',
    text: `${says}\n${listBlockLines(lines.map(({ typed }) => typed.text))}`,
    actions: [
      { id: 'confirm', label: runAgain, style: 'primary' },
      { id: 'cancel', label: strings[language].actions.cancel },
    ],
  }
}

/** Returns the first unfinished command among these cards, including commands that were started from their buttons. */
async function findOpenLine(cards: readonly string[], services: DispatchServices): Promise<string | undefined> {
  for (const key of cards) {
    const card = await services.outbox.find(key)
    // Skip cards from the training course. Each student has their own cluster, but the button would act on a real one.
    if (!card || card.student !== undefined) continue

    const { state, line } = await readOutcome(key, services)
    const openLine = state === 'open' ? line : await findOpenLine(card.block?.startedCards ?? [], services)
    if (openLine !== undefined) return openLine
  }
  return undefined
}
