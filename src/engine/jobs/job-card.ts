/**
 * Builds what people see of a job that waits or has ended: its card, and its entry in lists of jobs.
 *
 * Each edit has a `CardStage`, and a lower stage never replaces a higher one, so a late update cannot hide the
 * result. The texts come from the job's worker and command, in the requester's language.
 */

import { asDetail } from '../../core/cards/marks.ts'
import { type Card, CardStage } from '../../core/cards/outbox.ts'
import { type Unavailable, UserError } from '../../core/errors.ts'
import { interpolate, interpolateUnchecked } from '../../core/language.ts'
import {
  type Action,
  commandButton,
  type Message,
  type MessageError,
  optionalField,
  type State,
} from '../../core/message.ts'
import type { Strings } from '../../core/ports.ts'
import { mustRestore, type WorkerStrings } from '../../core/worker.ts'
import type { Catalogue } from '../../syntax/catalogue.ts'
import { toMessageError } from '../../syntax/error-message.ts'
import { fixButtons } from '../../syntax/labels/fix-buttons.ts'
import { type RefusedLine, type RepairedHint, repairHint, toRefusedLine } from '../../syntax/repair-hint.ts'
import { type JobState, maxJobAttempts } from './job-state.ts'
import type { RunCard } from './run-card.ts'
import { type JobRecord, jobCard, type View } from './runs.ts'

/** While a job runs, RunCard shows it. One whose plan has changed leaves the card to another job, or to a question. */
type ShownState = Exclude<JobState, { name: 'running' | 'plan-changed' }>

interface CardContext {
  record: JobRecord
  /** The card of the run, for its fields and its progress. */
  card: RunCard
  catalogue: Catalogue
  strings: Strings
  /** What exists on the cluster because of a job that did not end well. */
  left: string
  cancelledBy: string
  hasStoppedNothing: boolean
  /** Of the tasks that had ended before the job failed or was cancelled. */
  taskWarnings: string[]
}

export function buildJobCard(state: ShownState, context: CardContext): Card {
  const { record, card, strings } = context
  const { common, actions } = strings
  const left = { name: common.left, value: context.left }
  const taskWarnings = context.taskWarnings.map((value) => ({ name: common.warning, value }))
  const cancel = { id: 'cancel' as const, label: actions.cancel }
  const log = { id: 'log' as const, label: actions.log }
  const show = (order: number, cardState: State, more: Partial<Message>) =>
    jobCard(record, order, { title: record.title, state: cardState, fields: card.fields(), ...more })

  switch (state.name) {
    case 'waiting-for-root':
      return show(CardStage.queued, 'queued', { text: common.waitingForRoot, actions: [cancel] })
    case 'waiting-for-lock': {
      const lock = state.lock.slice(record.cluster.length + 1)
      const text = interpolate(common.waitingFor, { owner: state.holder, lock })
      return show(CardStage.queued, 'queued', { text, actions: [cancel] })
    }
    case 'retrying': {
      const reason = explainError(state.error, context).says
      const text = interpolate(common.retrying, { attempt: state.attempt, attempts: maxJobAttempts, reason })
      const progress = card.progress && { progress: card.progress }
      return show(CardStage.running, 'running', { text, actions: [cancel], ...progress })
    }
    case 'ok':
    case 'warning': {
      if ('answer' in state) return jobCard(record, CardStage.final, state.answer)

      const { values, fields, warnings = [], table, image, summary, actions: nextActions = [] } = state.outcome
      const { done } = context.catalogue.worker(record.worker)!.text[record.language] as WorkerStrings
      // The plan's warnings were about running the job, so they are dropped once it has ended.
      const planFields = card.fields(fields).filter(({ name }) => name !== common.warning)
      const warningFields = warnings.map((value) => ({ name: common.warning, value }))

      const result: Partial<Message> = {
        title: state.outcome.title ?? interpolateUnchecked(done, values),
        fields: [...planFields, ...warningFields],
      }
      if (table) result.table = table
      if (image) result.image = image
      if (summary) {
        const origin = planFields.filter(({ name }) => name === strings.labels.cluster || name === common.decision)
        const warning = optionalField(common.warning, warnings.join('\n'))
        result.abridged = { ...summary, fields: [...warning, ...summary.fields, ...origin.map(asDetail)] }
      }
      if (nextActions.length > 0) result.actions = nextActions
      return show(CardStage.final, state.name, result)
    }
    case 'failed': {
      const repaired = explainWithSuggestions(state.error, context)
      const { error } = repaired
      const { catalogue } = context
      const about = { refused: lineOfJob(record, catalogue), strings, own: collectErrorTexts(context), catalogue }
      // Retry and Log have buttons of their own.
      const fix = fixButtons(repaired, about).filter(({ line = '' }) => !/^job (?:retry|log) /.test(line))
      return show(CardStage.final, 'failed', {
        fields: [...card.fields(), ...taskWarnings, left],
        error,
        actions: [...fix, ...offerNextSteps(error, context), log],
      })
    }
    case 'cancelled':
      return show(CardStage.final, 'warning', {
        title: interpolate(common.droppedTitle, { title: record.title }),
        text: interpolate(context.hasStoppedNothing ? common.cancelling.restSkipped : common.stopped, {
          who: context.cancelledBy,
        }),
        fields: [...card.fields(), ...taskWarnings, left],
        actions: [log],
      })
    case 'ended-before':
      // The lower stage keeps this from replacing a card that still shows how the job ended.
      return show(CardStage.final - 1, state.as === 'cancelled' ? 'warning' : state.as, { text: common.endedBefore })
  }
}

const maxRestoreButtons = 3

/** Running a drill again repairs nothing, so a job that had to put things back offers the commands that finish that. */
function offerNextSteps(error: MessageError, { record, catalogue, strings, left }: CardContext): Action[] {
  const worker = catalogue.worker(record.worker)!
  const payload = worker.payload.safeParse(record.payload)
  const hadToRestore = payload.success && mustRestore({ worker, payload: payload.data })
  if (!hadToRestore) return [{ id: 'retry', label: strings.actions.retry, style: 'primary' }]

  const refused = lineOfJob(record, catalogue)
  const lines = left
    .split('\n')
    .flatMap((hint) => repairHint({ ...error, hint }, refused, catalogue).error.commands ?? [])
  const newLines = [...new Set(lines)].filter((line) => !error.commands?.includes(line))
  return newLines.slice(0, maxRestoreButtons).map((line) => commandButton(line, line))
}

/** The card of a job that this version of Quorum does not know. */
export const buildWaitingForVersionCard = (record: JobRecord, { common, actions }: Strings): Card =>
  jobCard(record, CardStage.queued, {
    title: record.title,
    state: 'queued',
    fields: record.shows,
    text: common.waitingForVersion,
    actions: [{ id: 'cancel', label: actions.cancel }],
  })

type ErrorContext = Pick<CardContext, 'record' | 'card' | 'catalogue' | 'strings'>

export const explainError = (error: UserError | Unavailable, context: ErrorContext): MessageError =>
  explainWithSuggestions(error, context).error

function explainWithSuggestions(error: UserError | Unavailable, context: ErrorContext): RepairedHint {
  const { record, catalogue, strings } = context
  const origin: Record<string, string> = { job: record.id, command: record.path, line: record.path }
  if (record.shellLines?.length)
    origin.shellLines = record.shellLines.map((line) => `\`${line.replace(/(?<! ) {2,}# /, ' # ')}\``).join('\n')
  const described = toMessageError(strings, collectErrorTexts(context), error, origin)
  return repairHint(described, lineOfJob(record, catalogue), catalogue)
}

function lineOfJob(record: JobRecord, catalogue: Catalogue): RefusedLine | undefined {
  const refused = toRefusedLine(record, catalogue)
  return refused && { ...refused, isPastDue: true }
}

/** Includes the texts of the command, because it may refuse the job when it plans it again. */
const collectErrorTexts = ({ record, card, catalogue }: ErrorContext) => ({
  ...catalogue.get(record.path)?.command.text[record.language].errors,
  ...card.errors,
})

export function buildJobView(state: ShownState, now: number): View {
  switch (state.name) {
    case 'waiting-for-root':
      return { state: 'queued' }
    case 'waiting-for-lock':
    case 'retrying':
      return { state: state.name }
    case 'failed': {
      const { error } = state
      const values = error instanceof UserError ? error.values : { service: error.service }
      const raw = error instanceof UserError && error.raw !== undefined ? { raw: error.raw } : {}
      return { state: 'failed', endedAt: now, error: { code: error.code, values, ...raw } }
    }
    case 'ended-before':
      return { state: state.as, endedAt: now }
    default:
      return { state: state.name, endedAt: now }
  }
}
