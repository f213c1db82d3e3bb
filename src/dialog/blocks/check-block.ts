/**
 * Refuses a pasted block as a whole, before any of its lines runs, if it is too long or a line cannot be read.
 *
 * Only the text is checked. The cluster is not read, because a line may use what an earlier one creates. A missing
 * argument is no mistake, because it opens a form.
 */
import { answerCardKey } from '../../core/cards/card-keys.ts'
import { quoteLine } from '../../core/cards/rest-of-block.ts'
import { refuseAll, UserError } from '../../core/errors.ts'
import { defineTexts, interpolate, type Locale } from '../../core/language.ts'
import type { Order } from '../../core/order.ts'
import { redact } from '../../core/redact.ts'
import { readDueAtMs } from '../../orders/due-order.ts'
import type { DispatchServices, TypedLine } from '../../orders/events.ts'
import { shortTitle } from '../../orders/order-card.ts'
import { readLine, readLocale, tryReadLine } from '../../orders/read-order.ts'
import { errorMessage } from '../../syntax/error-message.ts'
import { argumentFaults, assignArguments, convertArguments, readArguments } from '../../syntax/parse.ts'
import { toBareLine } from '../../syntax/pasted.ts'
import { maxBlockLines } from '../../syntax/pasted-block.ts'
import { listCompleteLines, repairHint } from '../../syntax/repair-hint.ts'
import { auditRefusal, putAnswer, type UserRequest } from '../conversation/answers.ts'
import { readLocaleForLine } from '../resolver/guess-line.ts'
import { answerAsNotRun, type BlockVerdict, toRequest } from './block-lines.ts'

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

export async function refuseLongBlock(
  typed: TypedLine,
  lines: readonly string[],
  services: DispatchServices,
): Promise<void> {
  const { identity, target } = typed
  const locale = await readLocale(typed, services)
  const error = new UserError('long-block', { count: lines.length, most: maxBlockLines })
  const line = shortTitle(redact(`${lines[0]} …`))
  const message = errorMessage(services.strings[locale.language], {}, error, { title: line })

  await services.audit({ kind: 'refused', who: identity, target, result: error.code })
  await putAnswer({ message, onlyTo: identity }, toRequest(typed, locale, services), services)
}

/** Each faulty line gets its own refusal, and the other lines are dropped. */
export async function refuseFaultyBlock(
  lines: readonly TypedLine[],
  services: DispatchServices,
): Promise<BlockVerdict> {
  const locale = await readLocaleForLine(lines[0]!, services)
  const faults = lines.map((line) => findFault(line, locale, services))
  const firstFaulty = lines.find((_, i) => faults[i])
  if (!firstFaulty) return 'may-run'

  const { nothingRun, faultyLine } = texts[locale.language]
  const faultyLines = lines.flatMap(({ text }, i) =>
    faults[i] ? interpolate(faultyLine, { number: i + 1, line: quoteLine(text) }) : [],
  )
  const says = [nothingRun, ...faultyLines].join('\n')
  const shownCard = answerCardKey(firstFaulty, services)

  for (const [i, line] of lines.entries()) {
    const request = toRequest(line, locale, services)
    const fault = faults[i]
    if (fault) await refuseLine(request, fault, says, services)
    else await answerAsNotRun(request, { says, shownCard }, services)
  }
  return 'answered'
}

function findFault(line: TypedLine, locale: Locale, services: DispatchServices): UserError | undefined {
  try {
    checkLine(line, locale, services)
    return undefined
  } catch (error) {
    if (error instanceof UserError) return error
    throw error
  }
}

/** @throws UserError for an unknown command or argument, or a malformed value */
function checkLine(line: TypedLine, locale: Locale, services: DispatchServices): void {
  const { entry, rest } = readLine(line.text, services.catalogue)
  const { command, path } = entry
  // Skip `learn report`. The course rewrites its text into arguments first, so the typed form would not parse here.
  if (path === 'learn report') return

  const given = assignArguments(rest, command)
  const faults = argumentFaults(given, command)
  refuseAll(faults.filter(({ code }) => code !== 'missing-argument'))
  if (faults.length === 0)
    command.checkValues?.({ args: convertArguments(given, command), userError: UserError.unchecked })
  if (given.at === undefined) return

  const order: Order = {
    card: answerCardKey(line, services),
    path,
    values: given.values,
    line: line.text,
    cluster: given.cluster ?? '',
    requester: line.identity,
    askedAt: line.at ?? services.now(),
    target: line.target,
    ...locale,
  }
  readDueAtMs(given.at, order, services)
}

/** The card has no button for a corrected line, because that would run without the rest of its block. */
async function refuseLine(
  request: UserRequest,
  fault: UserError,
  text: string,
  services: DispatchServices,
): Promise<void> {
  const { identity, locale } = request
  const read = tryReadLine(request.line, services.catalogue)
  const entry = read?.entry
  await auditRefusal(request, { path: entry?.path, result: fault.code }, services)

  const line = shortTitle(redact(request.line))
  const ownErrors = entry?.command.text[locale.language].errors
  const values = { title: line, command: entry?.path ?? '', line: toBareLine(redact(request.line)), identity }
  const message = { ...errorMessage(services.strings[locale.language], ownErrors, fault, values), text }
  const refused = read && { entry: read.entry, given: readArguments(read.rest, read.entry.command).given }
  const { error, suggestions } = repairHint(message.error!, refused, services.catalogue)
  message.error = { ...error, commands: listCompleteLines(suggestions) }
  await putAnswer({ message, onlyTo: identity }, request, services)
}
