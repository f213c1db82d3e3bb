/**
 * Plans a line of a pasted block, for which a goal that is already met counts as done. That lets people paste a runbook
 * again after a failure. orders/planning.ts calls this for every plan of such a line, including the one before its job.
 *
 * The command decides what "met" means, by `UserError.withMetGoal`, `Command.describeExisting` or
 * `Command.absentErrors`.
 */

import { quoteLine } from '../core/cards/rest-of-block.ts'
import { answer, type Command, type Plan } from '../core/command.ts'
import { type MetGoal, UserError } from '../core/errors.ts'
import { defineTexts, interpolate } from '../core/language.ts'
import type { Order } from '../core/order.ts'
import { timestampMarkup } from '../core/time.ts'
import { mayDestroyData } from '../core/work/precautions.ts'
import type { Catalogue, Entry } from './catalogue.ts'
import { toMessageError } from './error-message.ts'
import { tokenize } from './parse.ts'
import { unwrapLine } from './pasted.ts'

const texts = defineTexts({
  en: {
    title: 'Already done: {line}',
    madeAt: 'It dates from {time}, and lacks what has changed since.',
    unchanged: 'Nothing was changed.',
  },
  es: {
    title: 'Ya estaba hecho: {line}',
    madeAt: 'Es del {time} y no incluye lo que cambió desde entonces.',
    unchanged: 'No se cambió nada.',
  },
})

type Context = Parameters<Command['plan']>[0]

export async function planLineOfBlock(order: Order, command: Command, context: Context): Promise<Plan> {
  // The present state says nothing about the time for which a line is scheduled.
  if (context.isForLater) return command.plan(context)

  const { catalogue, strings } = context.services
  const existing = await command.describeExisting?.(context, order.values)
  if (existing !== undefined) return answerAsDone(order, [existing])

  try {
    return await command.plan(context)
  } catch (error) {
    if (!(error instanceof UserError)) throw error

    const goal = findMetGoal(error, command, context)
    if (!goal || !isMet(goal, order, catalogue)) throw error

    const { language } = order
    const { madeAtMs } = goal
    const findings = [toMessageError(strings[language], command.text[language].errors, error).says]
    if (madeAtMs !== undefined) {
      findings.push(interpolate(texts[language].madeAt, { time: timestampMarkup(madeAtMs, order) }))
    }
    return answerAsDone(order, findings)
  }
}

function findMetGoal({ code, metGoal }: UserError, command: Command, { caller }: Context): MetGoal | undefined {
  // Somebody with a role in a pool must not learn whether a guest exists outside that pool.
  const isAbsent = caller.pools === undefined && command.absentErrors?.includes(code)
  return isAbsent ? {} : metGoal
}

function isMet({ differsIn = [], isOldCopy }: MetGoal, order: Order, catalogue: Catalogue): boolean {
  if (differsIn.some((name) => name in order.values)) return false

  // An old snapshot is no precaution for a later line that destroys today's data.
  return !(isOldCopy && order.laterLines?.some((line) => mayDestroyData(findEntry(line, catalogue))))
}

function findEntry(line: string, catalogue: Catalogue): Entry | undefined {
  // Only the command's name is needed, and removing a secret may have left a quote open.
  const words = unwrapLine(line)
    .replace(/^\//, '')
    .split(/["'`“„‘«]/)[0]!
  return catalogue.findExact(tokenize(words))?.entry
}

function answerAsDone({ line, formLine, language }: Order, findings: readonly string[]): Plan {
  const { title, unchanged } = texts[language]
  return answer({
    title: interpolate(title, { line: quoteLine(unwrapLine(formLine ?? line)) }),
    state: 'ok',
    text: [...findings, unchanged].join(' '),
  })
}
