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
import type { App, BlockAction } from '@slack/bolt'
import type { ModalView } from '@slack/types'
import { bestEffort } from '../../core/observed.ts'
import { withTimeLimit } from '../../core/time-limit.ts'
import type { OpenForm } from '../../dialog/forms.ts'
import { withFaultAsHint } from '../cards.ts'
import { translate } from '../texts.ts'
import { classifyFailure } from './failure.ts'
import type { ListenPorts } from './listen.ts'
import { identityOf } from './location.ts'
import {
  fieldAction,
  formCallback,
  listHiddenFields,
  modal,
  moreOptions,
  noteCallback,
  notSetChoice,
  type OpenView,
  readMetadata,
  selectOptions,
  submittedValues,
  withFields,
  withModalNote,
} from './modal.ts'
import { cut } from './texts.ts'

const triggerLifetimeMs = 3000

/** Timeouts for our lookups, chosen so that we can respond within Slack's 3 s. */
const reopenTimeoutMs = 1800
const checkTimeoutMs = 800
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

/** Returns the dialog with its advanced fields added, or with a note if they can't be loaded. */
async function expandDialog(view: OpenView, user: string, ports: ListenPorts): Promise<ModalView> {
  const metadata = readMetadata(view.private_metadata)
  try {
    const form = metadata && (await ports.forms.reopen({ ...metadata, identity: identityOf(user) }))
    if (form) return withFields(view, form, listHiddenFields(view, form))
    return withModalNote(view, translate('formClosed', await ports.membership.localesOf(user)))
  } catch (error) {
    ports.log.warn({ error: (error as Error).message }, 'the advanced fields of a form could not be read')
    return withModalNote(view, translate('noMoreOptions', await ports.membership.localesOf(user)))
  }
}

/** Registers the handlers for dialogs: "More options", submitting, closing and autocomplete. */
export function listenToDialogs(app: App, ports: ListenPorts): void {
  listenToMoreOptions(app, ports)
  listenToSubmissions(app, ports)
  listenToClosing(app, ports)
  listenToSuggestions(app, ports)
}

function listenToMoreOptions(app: App, ports: ListenPorts): void {
  // There is no `ack` here, because `listenToButtons` acknowledges every click.
  app.action<BlockAction>(moreOptions, async ({ body: { view, user } }) => {
    if (!view) return
    await ports.interactive.views.update({ view_id: view.id, view: await expandDialog(view, user.id, ports) })
  })
}

function listenToSubmissions(app: App, { inbox, forms, membership, log }: ListenPorts): void {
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
    const errors = Object.entries<string>(errorsByField)
      .filter(([name]) => name in values)
      .map(([name, text]) => [name, cut(text, maxFieldErrorLength)])
    if (errors.length > 0) return ack({ response_action: 'errors', errors: Object.fromEntries(errors) })

    const identity = identityOf(body.user.id)
    // Any remaining errors are on hidden fields, so reveal those. One value can make an advanced field required, as
    // when a storage's type needs a server.
    if (Object.keys(errorsByField).length > 0) {
      const form = await bestEffort(
        withTimeLimit(reopenTimeoutMs, forms.reopen({ ...metadata, identity })),
        'the faults are then shown in the form as it is',
      )
      const fieldsToReveal = (form ? listHiddenFields(view, form) : [])
        .filter(({ name }) => name in errorsByField)
        .map((field) => withFaultAsHint(field, errorsByField))
      if (form && fieldsToReveal.length > 0)
        return ack({ response_action: 'update', view: withFields(view, form, fieldsToReveal) })
    }

    const locales = await membership.localesOf(body.user.id)
    const action = isNote ? 'note' : 'form.submit'
    try {
      await inbox.clicked({ event: `slack:${view.id}`, identity, ...metadata, action, values, locales })
    } catch (error) {
      log.error({ error: (error as Error).message }, 'a form from Slack could not be stored')
      const reason = translate('notStored', locales)
      // Keep the dialog open with the reason. Slack can only attach an error to a field, so we use the first one.
      const [firstField] = Object.keys(values)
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
