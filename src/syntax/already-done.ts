/**
 * Makes a pasted block of commands safe to run again, so that users can paste a whole runbook a second time after a
 * failure. If a command has nothing left to do, for example because the VM that it creates exists, we report it as
 * "Already done" instead of failing, and the block continues.
 *
 * orders/planning.ts calls this whenever it plans a line of a block, including just before the job runs. Each command
 * defines what "already done" means through `UserError.withAlreadyDone` or `Command.describeExisting`.
 * A command that adds something is never done in this sense, and is handled by repeated-line.ts.
 */

import { quoteLine } from '../core/cards/rest-of-block.ts'
import { answer, type Command, type Plan } from '../core/command.ts'
import { type AlreadyDone, UserError } from '../core/errors.ts'
import { defineTexts, interpolate } from '../core/language.ts'
import type { Order } from '../core/order.ts'
import { timestampMarkup } from '../core/time.ts'
import { mayDestroyData } from '../core/work/precautions.ts'
import type { Catalogue, Entry } from './catalogue.ts'
import { toMessageError } from './error-message.ts'
import { tokenize } from './parse.ts'
import { unwrapLine } from './pasted.ts'
import { findRepeat } from './repeated-line.ts'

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

/**
 * Plans a line of a block. It gets an "Already done" answer if it has nothing left to do. If it would add something
 * that an earlier paste has added, it gets that answer too, or has to be confirmed.
 */
export async function planLineOfBlock(order: Order, command: Command, context: Context): Promise<Plan> {
  const plan = await planUnlessDone(order, command, context)
  if (plan.kind === 'answer') return plan

  const needsFreshCopy = precedesDestruction(order, context.services.catalogue)
  const repeat = await findRepeat(order, plan, context, { needsFreshCopy })
  if (!repeat) return plan
  if (repeat.verdict === 'done') return answerAsDone(order, [repeat.says])

  return {
    ...plan,
    warnings: [repeat.says, ...plan.warnings],
    risk: plan.risk === 'destroys' ? 'destroys' : 'endangers',
    // This makes a job ask too if it only finds the earlier run when it is planned again.
    state: { state: plan.state ?? null, isRepeated: true },
  }
}

async function planUnlessDone(order: Order, command: Command, context: Context): Promise<Plan> {
  // The current state says nothing about the time for which a command is scheduled.
  if (context.isForLater) return command.plan(context)

  const { catalogue, strings } = context.services
  const existing = await command.describeExisting?.(context, order.values)
  if (existing !== undefined) return answerAsDone(order, [existing])

  try {
    return await command.plan(context)
  } catch (error) {
    if (!(error instanceof UserError)) throw error

    const alreadyDone = error.alreadyDone
    if (!alreadyDone || !isDone(alreadyDone, order, catalogue)) throw error

    const { language } = order
    const { madeAtMs } = alreadyDone
    const findings = [toMessageError(strings[language], command.text[language].errors, error).says]
    if (madeAtMs !== undefined) {
      findings.push(interpolate(texts[language].madeAt, { time: timestampMarkup(madeAtMs, order) }))
    }
    return answerAsDone(order, findings)
  }
}

/**
 * Returns whether the existing state really satisfies the command. It doesn't if it differs in an argument that the
 * user gave.
 */
function isDone({ differsIn = [], isOldCopy }: AlreadyDone, order: Order, catalogue: Catalogue): boolean {
  if (differsIn.some((name) => name in order.values)) return false

  // An old snapshot doesn't protect today's data from a later command in the block that destroys it.
  return !(isOldCopy && precedesDestruction(order, catalogue))
}

const precedesDestruction = ({ laterLines = [] }: Order, catalogue: Catalogue): boolean =>
  laterLines.some((line) => mayDestroyData(findEntry(line, catalogue)))

function findEntry(line: string, catalogue: Catalogue): Entry | undefined {
  // We only need the command's name, so stop at the first quote. Redacting a secret may have left a quote unclosed.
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
