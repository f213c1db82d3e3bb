/**
 * Validates a "block" (several commands pasted as one message) before any of it runs. If the block is too long or any
 * line has a mistake, we reject the whole block, so that a typo in line 3 doesn't leave lines 1 and 2 applied.
 *
 * Only the text is checked. We don't query the cluster, because a line may refer to something that an earlier line
 * creates. A missing argument isn't a mistake, because the user is then asked for it in a form.
 */
import { answerCardKey } from '../../core/cards/card-keys.ts'
import { titleError } from '../../core/cards/error-card.ts'
import { quoteLine } from '../../core/cards/rest-of-block.ts'
import { refuseAll, UserError } from '../../core/errors.ts'
import { defineTexts, interpolate, type Locale } from '../../core/language.ts'
import type { Message } from '../../core/message.ts'
import type { Order } from '../../core/order.ts'
import { readDueAtMs } from '../../orders/due-order.ts'
import type { DispatchServices, Line, TypedLine } from '../../orders/events.ts'
import { readLocale } from '../../orders/read-order.ts'
import { errorMessage, toMessageError } from '../../syntax/error-message.ts'
import { argumentFaults, convertArguments } from '../../syntax/parse.ts'
import type { ParsedLine } from '../../syntax/parse-line.ts'
import { toBareLine } from '../../syntax/pasted.ts'
import { maxBlockLines } from '../../syntax/pasted-block.ts'
import { repairHint } from '../../syntax/repair-hint.ts'
import { auditRefusal, postReply, toRequest } from '../conversation/answers.ts'
import { readLocaleForLine } from '../resolver/guess-line.ts'
import { answerAsNotRun, type BlockVerdict } from './block-lines.ts'

const texts = defineTexts({
  en: {
    nothingRun: 'Nothing in this block was run. Correct this, and paste the block again:',
    faultyLine: 'Line {number}: `{line}`',
  },
  es: {
    nothingRun: 'No se ejecutó nada de este bloque. Corrige esto y pega el bloque de nuevo:',
    faultyLine: 'Línea {number}: `{line}`',
  },
})

/** Replies that the block has more than `maxBlockLines` lines, and records the rejection in the audit log. */
export async function refuseLongBlock(
  typed: TypedLine,
  lines: readonly ParsedLine[],
  services: DispatchServices,
): Promise<void> {
  const { identity, target, thread, text } = typed
  const locale = await readLocale(typed, services)
  const error = new UserError('long-block', { count: lines.length, most: maxBlockLines })
  const message = errorMessage(services.strings[locale.language], {}, error)

  await services.audit({ kind: 'refused', who: identity, target, result: error.code })
  const request = { identity, target, thread, card: answerCardKey(typed, services), line: text, locale }
  await postReply({ message, onlyTo: identity }, request, services)
}

/**
 * Checks every line and returns `may-run` if all are valid. Otherwise it replies to each invalid line with its error,
 * marks the other lines as not run, and returns `answered`.
 */
export async function refuseFaultyBlock(lines: readonly Line[], services: DispatchServices): Promise<BlockVerdict> {
  const locale = await readLocaleForLine(lines[0]!, services)
  const faults = lines.map((line) => findFault(line, locale, services))
  const firstFaulty = lines.find((_, i) => faults[i])
  if (!firstFaulty) return 'may-run'

  const { nothingRun, faultyLine } = texts[locale.language]
  const faultyLines = lines.flatMap(({ typed }, i) =>
    faults[i] ? interpolate(faultyLine, { number: i + 1, line: quoteLine(typed.text) }) : [],
  )
  const says = [nothingRun, ...faultyLines].join('\n')
  const shownCard = answerCardKey(firstFaulty.typed, services)

  for (const [i, line] of lines.entries()) {
    const fault = faults[i]
    if (fault) await refuseLine(line, { fault, text: says }, locale, services)
    else await answerAsNotRun(toRequest(line, locale, services), { says, shownCard }, services)
  }
  return 'answered'
}

function findFault(line: Line, locale: Locale, services: DispatchServices): UserError | undefined {
  try {
    checkLine(line, locale, services)
    return undefined
  } catch (error) {
    if (error instanceof UserError) return error
    throw error
  }
}

/**
 * Validates one line without running it.
 * @throws UserError for an unknown command or argument, or a malformed value
 */
function checkLine({ typed, parsed }: Line, locale: Locale, services: DispatchServices): void {
  // Skip `learn report`. The course rewrites its text into arguments first, so the typed form would not parse here.
  if (parsed.entry?.path === 'learn report') return
  if (!parsed.entry || parsed.error) throw parsed.error

  const { entry, given } = parsed
  const { command, path } = entry
  const faults = argumentFaults(given, command)
  refuseAll(faults.filter(({ code }) => code !== 'missing-argument'))
  if (faults.length === 0) {
    const context = { args: convertArguments(given, command), userError: UserError.unchecked, services }
    command.checkValues?.(context)
  }
  // If the command is scheduled for later, check its time too. `readDueAtMs` throws if the time is invalid.
  if (given.at === undefined) return

  const order: Order = {
    card: answerCardKey(typed, services),
    path,
    values: given.values,
    line: typed.text,
    cluster: given.cluster ?? '',
    requester: typed.identity,
    askedAt: typed.at ?? services.now(),
    target: typed.target,
    ...locale,
  }
  readDueAtMs(given.at, order, services)
}

/**
 * Replies to an invalid line with its error and the block's summary (`text`). We don't offer a button for the corrected
 * command, because it would run without the rest of the block.
 */
async function refuseLine(
  refusedLine: Line,
  { fault, text }: { fault: UserError; text: string },
  locale: Locale,
  services: DispatchServices,
): Promise<void> {
  const request = toRequest(refusedLine, locale, services)
  const { identity } = request
  const { parsed } = refusedLine
  const { entry } = parsed
  await auditRefusal(request, { path: entry?.path, result: fault.code }, services)

  const commandErrors = entry?.command.text[locale.language].errors
  const values = { command: entry?.path ?? '', line: toBareLine(request.line), identity }
  const described = toMessageError(services.strings[locale.language], commandErrors, fault, values)
  // Add corrected commands to the error's hint, where we can suggest any.
  const refused = parsed.entry && { entry: parsed.entry, given: parsed.given }
  const { error } = repairHint(described, refused, services.catalogue)
  const message: Message = { title: titleError(error, undefined, locale.language), state: 'refused', text, error }
  await postReply({ message, onlyTo: identity }, request, services)
}
