/**
 * Validates a "block" (several commands pasted as one message) before any of it runs. If the block is too long or any
 * line has a mistake, we reject the whole block, so that a typo in line 3 doesn't leave lines 1 and 2 applied.
 *
 * Only the text is checked. We don't query the cluster, because a line may refer to something that an earlier line
 * creates. A missing argument isn't a mistake, because the user is then asked for it in a form.
 */
import { answerCardKey } from '../../core/cards/card-keys.ts'
import { quoteLine } from '../../core/cards/rest-of-block.ts'
import { refuseAll, UserError } from '../../core/errors.ts'
import { defineTexts, interpolate, type Locale } from '../../core/language.ts'
import type { Order } from '../../core/order.ts'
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

/** Replies that the block has more than `maxBlockLines` lines, and records the rejection in the audit log. */
export async function refuseLongBlock(
  typed: TypedLine,
  lines: readonly string[],
  services: DispatchServices,
): Promise<void> {
  const { identity, target } = typed
  const locale = await readLocale(typed, services)
  const error = new UserError('long-block', { count: lines.length, most: maxBlockLines })
  const line = shortTitle(`${lines[0]} …`)
  const message = errorMessage(services.strings[locale.language], {}, error, { title: line })

  await services.audit({ kind: 'refused', who: identity, target, result: error.code })
  await putAnswer({ message, onlyTo: identity }, toRequest(typed, locale, services), services)
}

/**
 * Checks every line and returns `may-run` if all are valid. Otherwise it replies to each invalid line with its error,
 * marks the other lines as not run, and returns `answered`.
 */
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

/**
 * Parses and validates one line without running it.
 * @throws UserError for an unknown command or argument, or a malformed value
 */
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
  // If the command is scheduled for later, check its time too. `readDueAtMs` throws if the time is invalid.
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

/**
 * Replies to an invalid line with its error and the block's summary (`text`). We don't offer a button for the corrected
 * command, because it would run without the rest of the block.
 */
async function refuseLine(
  request: UserRequest,
  fault: UserError,
  text: string,
  services: DispatchServices,
): Promise<void> {
  const { identity, locale } = request
  const parsed = tryReadLine(request.line, services.catalogue)
  const entry = parsed?.entry
  await auditRefusal(request, { path: entry?.path, result: fault.code }, services)

  const line = shortTitle(request.line)
  const commandErrors = entry?.command.text[locale.language].errors
  const values = { title: line, command: entry?.path ?? '', line: toBareLine(request.line), identity }
  const message = { ...errorMessage(services.strings[locale.language], commandErrors, fault, values), text }
  // Add corrected commands to the error's hint, where we can suggest any.
  const refused = parsed && { entry: parsed.entry, given: readArguments(parsed.rest, parsed.entry.command).given }
  const { error, suggestions } = repairHint(message.error!, refused, services.catalogue)
  message.error = { ...error, commands: listCompleteLines(suggestions) }
  await putAnswer({ message, onlyTo: identity }, request, services)
}
