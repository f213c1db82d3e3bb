import type { App } from '@slack/bolt'
import type { Click } from '../../core/events.ts'
import { readButtonId } from '../../core/message.ts'
import { say } from '../texts.ts'
import { openDialog } from './dialogs.ts'
import type { ListenPorts } from './listen.ts'
import { identityOf, targetOf } from './place.ts'

/** Buttons on cards. Their `action_id` is written by `buttonId`, and their value is the card again. */
export function listenToButtons(app: App, ports: ListenPorts): void {
  const { inbox, membership, log } = ports
  app.action({ type: 'block_actions' }, async ({ ack, action, body, respond }) => {
    const button = 'action_id' in action ? readButtonId(action.action_id) : undefined
    const channel = body.channel?.id
    if (!button || action.type !== 'button' || action.value !== button.card || channel === undefined) return ack()
    const opensDialog = button.action === 'form.submit' || button.action === 'note'
    // A dialog must open within 3 s of the click; every other click is acknowledged once it is stored.
    if (opensDialog) await ack()
    const clicked: Click = {
      event: `slack:${channel}:${body.container.message_ts}:${action.action_ts}:${body.user.id}`,
      identity: identityOf(body.user.id),
      target: targetOf(channel),
      ...button,
      locales: await membership.localesOf(body.user.id),
    }
    const answers = [ports.cardOf.said(clicked.event), ports.cardOf.clicked(clicked.event)]
    // A card that only this person sees cannot be edited, so its next state needs a URL too.
    if (body.container.is_ephemeral) answers.push(button.card)
    for (const card of answers) ports.responses.keep(card, body.response_url, body.user.id)
    const tellAlone = (text: 'tooLate' | 'notStored') =>
      respond({ text: say(text, clicked.locales), response_type: 'ephemeral', replace_original: false })
    if (opensDialog) {
      const find = () => (button.action === 'note' ? ports.note(clicked) : ports.forms.reopen(clicked))
      const result = await openDialog(ports, body.trigger_id, clicked.target, find)
      if (result === 'opened') return
      if (result === 'failed') return void (await tellAlone('tooLate'))
      // There is no dialog for this person: the answer to the click says why.
    }
    const isStored = await inbox.clicked(clicked).then(
      () => true,
      (error: Error) => {
        log.error({ error: error.message }, 'a click in Slack could not be stored')
        return false
      },
    )
    if (!opensDialog) await ack()
    if (!isStored) await tellAlone('notStored')
  })
  app.action({ type: 'interactive_message' }, ({ ack }) => ack())
}
