/**
 * Handles clicks on the buttons of cards (Quorum's chat messages) in Slack.
 *
 * We store each click in the inbox queue, and the bot handles it from there. Slack expects an acknowledgement within 3
 * s and never redelivers a click, so we tell the user privately if we couldn't store theirs. The event ID combines the
 * message, the time of the click and the user, so a duplicate only counts once.
 */
import type { App, BlockAction } from '@slack/bolt'
import { opensForm, readButtonId } from '../../core/message.ts'
import type { Click } from '../../orders/events.ts'
import { clickOn } from '../cards.ts'
import { translate } from '../texts.ts'
import { openDialog } from './dialogs.ts'
import type { ListenPorts } from './listen.ts'
import { identityOf, inThread, targetOf } from './location.ts'

/** Registers the handler for card buttons. Their `action_id` comes from `buttonId`, and `value` repeats the card. */
export function listenToButtons(app: App, ports: ListenPorts): void {
  app.action({ type: 'block_actions' }, async ({ ack, action, body, respond }) => {
    if (action.type !== 'button') return ack()
    const button = 'action_id' in action ? readButtonId(action.action_id) : undefined
    const channel = body.channel?.id
    if (!button || action.value !== button.card || channel === undefined) return ack()

    // A dialog must open within 3 s, so acknowledge those clicks now. Acknowledge the others once they are stored.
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

    // A button for a command's form opens the dialog, and its click is stored too. The other buttons that open a dialog
    // (a note, or a card's own form) are only stored if there is no dialog.
    if (opensForm(button.action)) {
      // If this fails, the card that responds to the click has a button that opens the same dialog.
      await openDialog(ports, body.trigger_id, click.target, () => ports.forms.prepare(click))
    } else if (opensDialog) {
      const findForm = () => (button.action === 'note' ? ports.note(click) : ports.forms.reopen(click))
      const result = await openDialog(ports, body.trigger_id, click.target, findForm)
      if (result === 'opened') return
      if (result === 'failed') return replyPrivately('tooLate')
      // There is no dialog for this user, so store the click. Its reply will explain why.
    }

    const result = await storeClick(click, ports)
    if (!opensDialog) await ack()
    if (result === 'failed') await replyPrivately('notStored')
  })

  // Acknowledge and ignore clicks on Slack's legacy attachment buttons.
  app.action({ type: 'interactive_message' }, ({ ack }) => ack())
}

/** Stores the click's response URL, which lets the bot reply even in a channel where it can't post. */
function keepResponseUrl(click: Click, body: BlockAction, { cardKeys, responses }: ListenPorts): void {
  const cards = [cardKeys.forLine(click.event), cardKeys.forClick(click.event)]
  // An ephemeral card can't be edited normally, so its next state needs the URL too.
  if (body.container.is_ephemeral) cards.push(click.card, clickOn(click.card))

  for (const card of cards) responses.keep(card, body.response_url, body.user.id, findOpenThread(body))
}

/**
 * Returns the thread to reply in, or `undefined` for the channel. A thread's first message is also visible in the
 * channel, so a click on it gets its reply there.
 */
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
