/**
 * Handles clicks on the buttons of cards.
 *
 * A click is stored in Quorum's inbox and handled from there. Slack wants an acknowledgement within 3 s and does not
 * deliver a click again, so a person is told privately if theirs could not be stored. The event id is made of the
 * message, the time of the click and the person, so a duplicate counts once.
 */
import type { App, BlockAction } from '@slack/bolt'
import { opensForm, readButtonId } from '../../core/message.ts'
import type { Click } from '../../orders/events.ts'
import { clickOn } from '../cards.ts'
import { translate } from '../texts.ts'
import { openDialog } from './dialogs.ts'
import type { ListenPorts } from './listen.ts'
import { identityOf, inThread, targetOf } from './place.ts'

/** Buttons on cards. Their `action_id` is written by `buttonId`, and their value is the card again. */
export function listenToButtons(app: App, ports: ListenPorts): void {
  app.action({ type: 'block_actions' }, async ({ ack, action, body, respond }) => {
    if (action.type !== 'button') return ack()
    const button = 'action_id' in action ? readButtonId(action.action_id) : undefined
    const channel = body.channel?.id
    if (!button || action.value !== button.card || channel === undefined) return ack()

    // A dialog must open within 3 s of the click. Every other click is acknowledged once it is stored.
    const opensDialog = button.action === 'form.submit' || button.action === 'note' || opensForm(button.action)
    if (opensDialog) await ack()

    const click: Click = {
      event: `slack:${channel}:${body.container.message_ts}:${action.action_ts}:${body.user.id}`,
      identity: identityOf(body.user.id),
      target: targetOf(channel),
      ...button,
      locales: await ports.membership.localesOf(body.user.id),
    }
    keepResponseUrl(click, body, ports)

    const replyPrivately = async (reason: 'tooLate' | 'notStored'): Promise<void> => {
      const text = translate(reason, click.locales)
      await respond({ text, response_type: 'ephemeral', replace_original: false, ...inThread(findOpenThread(body)) })
    }

    if (opensForm(button.action)) {
      // If this fails, the card that answers the click has a button that opens the same dialog.
      await openDialog(ports, body.trigger_id, click.target, () => ports.forms.prepare(click))
    } else if (opensDialog) {
      const findForm = () => (button.action === 'note' ? ports.note(click) : ports.forms.reopen(click))
      const result = await openDialog(ports, body.trigger_id, click.target, findForm)
      if (result === 'opened') return
      if (result === 'failed') return replyPrivately('tooLate')
      // There is no dialog for this person. The answer to the click says why.
    }

    const result = await storeClick(click, ports)
    if (!opensDialog) await ack()
    if (result === 'failed') await replyPrivately('notStored')
  })

  app.action({ type: 'interactive_message' }, ({ ack }) => ack())
}

/** The URL lets the bot answer this click also in a channel where it may not post. */
function keepResponseUrl(click: Click, body: BlockAction, { cardKeys, responses }: ListenPorts): void {
  const cards = [cardKeys.forLine(click.event), cardKeys.forClick(click.event)]
  // A card that only this person sees cannot be edited, so its next state needs a URL too.
  if (body.container.is_ephemeral) cards.push(click.card, clickOn(click.card))

  for (const card of cards) responses.keep(card, body.response_url, body.user.id, findOpenThread(body))
}

/** A reply is seen only in its thread. The first message of a thread is also seen in the channel. */
const findOpenThread = ({ container }: BlockAction): string | undefined =>
  container.thread_ts === container.message_ts ? undefined : container.thread_ts

async function storeClick(click: Click, { inbox, log }: ListenPorts): Promise<'stored' | 'failed'> {
  try {
    await inbox.clicked(click)
    return 'stored'
  } catch (error) {
    log.error({ error: (error as Error).message }, 'a click in Slack could not be stored')
    return 'failed'
  }
}
