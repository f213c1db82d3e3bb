/**
 * Opens Quorum's forms as modal dialogs in Slack, and handles what users do in them. `modal.ts` renders them.
 *
 * Slack allows 3 s for each step: opening a dialog with the `trigger_id` of a command or click, responding to a
 * submission, and returning suggestions. So the lookups that a response needs have shorter timeouts and a fallback. For
 * example, if validating the values takes too long, we store them anyway, and the bot validates them when it handles
 * the form.
 *
 * A form belongs to a card (one of Quorum's messages). Submitting or closing the form is stored as a click on that
 * card.
 */
import type { App, BlockAction, ViewOutput } from '@slack/bolt'
import type { ModalView } from '@slack/types'
import { bestEffort } from '../../core/observed.ts'
import { withTimeLimit } from '../../core/time-limit.ts'
import type { OpenForm } from '../../dialog/forms.ts'
import { translate } from '../texts.ts'
import { classifyFailure } from './failure.ts'
import type { ListenPorts } from './listen.ts'
import { identityOf } from './location.ts'
import {
  fieldAction,
  findBlockId,
  formCallback,
  modal,
  moreOptions,
  noteCallback,
  notSetChoice,
  readDraft,
  readMetadata,
  selectOptions,
  submittedValues,
  withCurrentFields,
  withModalNote,
  withSetAside,
} from './modal.ts'
import { cut } from './texts.ts'

const triggerLifetimeMs = 3000

/** Timeouts for our lookups, chosen so that we can respond within Slack's 3 s. */
const reopenTimeoutMs = 1200
const checkTimeoutMs = 1400
const completeTimeoutMs = 2000
const maxFieldErrorLength = 300

/**
 * Opens the form that `findForm` returns, or returns `none` if there isn't one. The event has already been
 * acknowledged, so we gain nothing by giving up early: Slack itself tells us if the dialog is too late.
 */
export async function openDialog(
  { interactive, health, log }: ListenPorts,
  trigger_id: string,
  target: string,
  findForm: () => Promise<OpenForm | undefined>,
): Promise<'opened' | 'none' | 'failed'> {
  try {
    const form = await withTimeLimit(triggerLifetimeMs, findForm())
    if (form === undefined) return 'none'

    const view = modal(form, target)
    await health.watch('views.open', undefined, () => interactive.views.open({ trigger_id, view }))
    return 'opened'
  } catch (error) {
    // The same click was delivered twice, and its dialog is already open.
    if (classifyFailure(error).code === 'exchanged_trigger_id') return 'opened'
    log.warn({ error: (error as Error).message }, 'a dialog could not be opened in Slack')
    return 'failed'
  }
}

/** Returns the dialog as it follows from the values in it, or `undefined` if its form is no longer open. */
async function redrawDialog(
  view: ViewOutput,
  user: string,
  { forms }: ListenPorts,
  { reach, faults }: { reach: 'main' | 'all'; faults?: Record<string, string> },
): Promise<ModalView | undefined> {
  const metadata = readMetadata(view.private_metadata)
  if (!metadata) return undefined

  const values = readDraft(view)
  const form = await forms.reopen({ ...metadata, identity: identityOf(user), values })
  return form && withSetAside(withCurrentFields(view, { ...form, faults }, reach), form, values)
}

/** Returns the dialog with its advanced fields added, or with a note if they can't be loaded. */
async function expandDialog(view: ViewOutput, user: string, ports: ListenPorts): Promise<ModalView> {
  try {
    const expanded = await redrawDialog(view, user, ports, { reach: 'all' })
    return expanded ?? withModalNote(view, translate('formClosed', await ports.membership.localesOf(user)))
  } catch (error) {
    ports.log.warn({ error: (error as Error).message }, 'the advanced fields of a form could not be read')
    return withModalNote(view, translate('noMoreOptions', await ports.membership.localesOf(user)))
  }
}

/** Registers the handlers for dialogs: a changed choice, "More options", submitting, closing and autocomplete. */
export function listenToDialogs(app: App, ports: ListenPorts): void {
  listenToChanges(app, ports)
  listenToSubmissions(app, ports)
  listenToClosing(app, ports)
  listenToSuggestions(app, ports)
}

// There is no `ack` here, because `listenToButtons` acknowledges every action.
function listenToChanges(app: App, ports: ListenPorts): void {
  // The newest action in each dialog that is being redrawn. An earlier action's slower result must not replace its own.
  const newestActions = new Map<string, object>()

  async function redraw(view: ViewOutput, draw: () => Promise<ModalView | undefined>): Promise<void> {
    const action = {}
    newestActions.set(view.id, action)
    const redrawn = await bestEffort(draw(), 'the submission is checked anyway')
    if (newestActions.get(view.id) !== action) return

    newestActions.delete(view.id)
    if (!redrawn) return
    await bestEffort(ports.interactive.views.update({ view_id: view.id, view: redrawn }), 'the dialog may be closed')
  }

  app.action<BlockAction>(moreOptions, async ({ body: { view, user } }) => {
    if (view) await redraw(view, () => expandDialog(view, user.id, ports))
  })
  app.action<BlockAction>(new RegExp(`^${RegExp.escape(fieldAction)}`), async ({ body: { view, user } }) => {
    if (view) await redraw(view, () => redrawDialog(view, user.id, ports, { reach: 'main' }))
  })
}

function listenToSubmissions(app: App, ports: ListenPorts): void {
  const { inbox, forms, membership, log } = ports
  app.view({ callback_id: /.*/, type: 'view_submission' }, async ({ ack, body, view }) => {
    const isNote = view.callback_id === noteCallback
    const metadata = isNote || view.callback_id === formCallback ? readMetadata(view.private_metadata) : undefined
    if (!metadata) return ack()

    const values = submittedValues(view.state.values)
    // Validate the values. If that fails or times out, store them anyway, since the bot validates them again.
    const errorsByField = await bestEffort(
      withTimeLimit(checkTimeoutMs, forms.check(metadata.card, values)),
      'the bot checks the values again',
      {},
    )
    const errors = Object.entries<string>(errorsByField).flatMap(([name, text]) => {
      const blockId = findBlockId(view, name)
      return blockId === undefined ? [] : [[blockId, cut(text, maxFieldErrorLength)]]
    })
    if (errors.length > 0) return ack({ response_action: 'errors', errors: Object.fromEntries(errors) })

    // Any remaining errors are on fields that the dialog doesn't show, so add those. A typed value can make another
    // field required.
    if (Object.keys(errorsByField).length > 0) {
      const redrawing = redrawDialog(view, body.user.id, ports, { reach: 'main', faults: errorsByField })
      const redrawn = await bestEffort(withTimeLimit(reopenTimeoutMs, redrawing), 'the card then shows the errors')
      const showsFault = redrawn && Object.keys(errorsByField).some((name) => findBlockId(redrawn, name))
      if (showsFault) return ack({ response_action: 'update', view: redrawn })
    }

    const identity = identityOf(body.user.id)
    const locales = await membership.localesOf(body.user.id)
    const action = isNote ? 'note' : 'form.submit'
    try {
      await inbox.clicked({ event: `slack:${view.id}`, identity, ...metadata, action, values, locales })
    } catch (error) {
      log.error({ error: (error as Error).message }, 'a form from Slack could not be stored')
      const reason = translate('notStored', locales)
      // Keep the dialog open with the reason. Slack can only attach an error to a field, so we use the first one.
      const [firstField] = Object.keys(view.state.values)
      if (firstField === undefined) return ack({ response_action: 'update', view: withModalNote(view, reason) })
      return ack({ response_action: 'errors', errors: { [firstField]: reason } })
    }
    await ack()
  })
}

function listenToClosing(app: App, { inbox, forms, membership }: ListenPorts): void {
  app.view({ callback_id: /.*/, type: 'view_closed' }, async ({ ack, body, view }) => {
    await ack()
    const metadata = view.callback_id === formCallback ? readMetadata(view.private_metadata) : undefined
    // Closing the dialog cancels the command, but only if its card is still waiting for arguments.
    if (!metadata || !(await forms.waits(metadata.card))) return

    const locales = await membership.localesOf(body.user.id)
    const event = `slack:${view.id}:closed`
    await inbox.clicked({ event, identity: identityOf(body.user.id), ...metadata, action: 'form.cancel', locales })
  })
}

function listenToSuggestions(app: App, { forms, membership }: ListenPorts): void {
  app.options<'block_suggestion'>({ type: 'block_suggestion', action_id: /.*/ }, async ({ ack, options, body }) => {
    const metadata = readMetadata(options.view?.private_metadata ?? '')
    if (!metadata || !options.action_id.startsWith(fieldAction)) return ack({ options: [] })

    const caller = { ...metadata, identity: identityOf(body.user.id) }
    const field = options.action_id.slice(fieldAction.length)
    const completion = withTimeLimit(completeTimeoutMs, forms.choices(caller, field, options.value))
    const choices = (await bestEffort(completion, 'these are only suggestions')) ?? []

    const isOptional = options.view?.blocks.some(
      (block) => block.block_id === field && 'optional' in block && block.optional,
    )
    // Offer "Not set" first, so that the user can clear an optional field.
    if (isOptional && options.value === '') choices.unshift(notSetChoice(await membership.localesOf(body.user.id)))
    await ack({ options: selectOptions(choices, options.value) })
  })
}
