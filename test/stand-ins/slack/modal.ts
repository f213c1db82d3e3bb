/**
 * Lets tests fill in, submit and cancel a Slack modal as a user would. After a submission, it applies the app's
 * acknowledgement as Slack does: it closes or updates the modal, opens another on top, or keeps it open with errors.
 */
import type { Delivery } from './delivery.ts'
import { type Fields, fields, string } from './fields.ts'
import { type FieldValue, formState } from './form-values.ts'
import { envelopeOf, type PersonParts } from './person.ts'
import { viewProblems } from './view-limits.ts'
import type { View, Views } from './views.ts'

/** The actions of a user on their topmost open modal. */
export interface Modal {
  /** Returns the user's topmost modal, if any. */
  view(user: string): View | undefined
  /** Types into the modal without submitting it. `values` is keyed by `block_id`. */
  fill(at: { user: string; values: Record<string, FieldValue> }): void
  /**
   * Fills in the modal and submits it. `values` is keyed by `block_id` or `action_id`. The result's `errors` are the
   * bot's validation errors, which keep the modal open. Throws if Slack's client wouldn't let the user submit.
   */
  submit(at: {
    user: string
    values?: Record<string, FieldValue>
  }): Promise<Delivery & { errors: Record<string, string> }>
  /** Cancels the modal. The bot is only notified if the modal has `notify_on_close`. */
  closeView(user: string): Promise<Delivery | undefined>
}

export function createModal(parts: PersonParts, views: Views, act: (method: string, args: Fields) => Promise<Fields>) {
  const { workspace, transcript, triggers, deliver } = parts

  function requireOpenModal(user: string): View {
    const view = views.top(workspace.user(user).id)
    if (!view) throw new Error(`${user} has no modal open`)
    return view
  }

  /** Records a violation for each validation error that doesn't refer to one of the modal's input blocks. */
  function checkErrorTargets(view: View, errors: Fields): void {
    const inputs = view.blocks.filter(({ type }) => type === 'input').map(({ block_id }) => block_id)
    for (const blockId of Object.keys(errors))
      if (!inputs.includes(blockId)) transcript.violations.push(`view_submission errors: no input block ${blockId}`)
  }

  /**
   * Applies the acknowledgement's `response_action`. Without one, the modal closes (docs.slack.dev/surfaces/modals).
   */
  async function applyResponseAction(view: View, ack: Fields): Promise<void> {
    const action = string(ack.response_action)
    const next = fields(ack.view)
    if (action === 'errors') return checkErrorTargets(view, fields(ack.errors))
    if (action === '') return views.pop(view.user)
    if (action === 'clear') return views.clear(view.user)
    const problems = viewProblems(next).map((says) => `response_action ${action}: ${says}`)
    transcript.violations.push(...problems)
    if (problems.length > 0) return
    if (action === 'update') await act('views.update', { view_id: view.id, view: next })
    else if (action === 'push')
      await act('views.push', { trigger_id: await triggers.exchange(triggers.issue(view.user, view.id)), view: next })
    else transcript.violations.push(`response_action "${action}" is not known`)
  }

  const modal: Modal = {
    view: (user) => views.top(workspace.user(user).id),
    fill: ({ user, values }) => void Object.assign(requireOpenModal(user).typed, values),
    async submit({ user, values = {} }) {
      const view = requireOpenModal(user)
      const raw = { ...view.raw, state: { values: formState(view.blocks, { ...view.typed, ...values }) } }
      Object.assign(view.typed, values)
      const trigger = { trigger_id: triggers.issue(view.user, view.id), response_urls: [] }
      const payload = { type: 'view_submission', ...envelopeOf(parts, user), ...trigger, view: raw }
      const delivery = await deliver('interactive', payload)
      if (delivery.ack) await applyResponseAction(view, delivery.ack)
      const { response_action, errors } = fields(delivery.ack)
      return { ...delivery, errors: response_action === 'errors' ? (fields(errors) as Record<string, string>) : {} }
    },
    async closeView(user) {
      const view = requireOpenModal(user)
      views.pop(view.user)
      if (view.raw.notify_on_close !== true) return undefined
      const payload = { type: 'view_closed', ...envelopeOf(parts, user), view: view.raw, is_cleared: false }
      return deliver('interactive', payload)
    },
  }
  return modal
}
