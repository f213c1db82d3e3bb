/**
 * Connects the bot process to Slack, in two steps.
 *
 * `openSlackClients` runs early, because roles can depend on Slack user groups, and queued messages are handled as soon
 * as the inbox (the queue of user input) starts. `openSlack` opens the connection that receives events later, once
 * there is an inbox to put them in.
 */
import type { Config } from '../../config.ts'
import { createCardKeys } from '../../core/cards/card-keys.ts'
import { steadyNow } from '../../core/time.ts'
import type { ChatSender } from '../../engine/messaging/delivery.ts'
import type { Inbox } from '../../engine/messaging/inbox.ts'
import type { DispatchServices } from '../../orders/events.ts'
import { refuseUnseenApproval } from '../../orders/unseen-approval.ts'
import { createCardStyleGetter } from '../channels.ts'
import type { DialogForms, DialogNoteForm } from '../classroom/dialogs.ts'
import type { Runtime } from '../runtime.ts'
import { HomeReader } from '../slack-home/home-reader.ts'
import { withUndeliveredReports } from './undelivered.ts'

/**
 * Creates the API clients, or returns `undefined` if Slack has no token. The SDK is imported lazily, because it takes
 * longer to load than the rest of the bot.
 */
export async function openSlackClients({ chat, roles, classroom }: Config, { log }: Runtime) {
  const { botToken, apiUrl } = chat.slack ?? {}
  if (!botToken) {
    log.info('Slack is off: it has no token')
    return undefined
  }

  const { openClients } = await import('../../chat/slack/clients.ts')
  // Tell the client whether any role depends on Slack's user groups or on workspace membership.
  const who = roles.flatMap((grant) => grant.who).concat(classroom?.students ?? [], classroom?.teachers ?? [])
  const groups = who.some((name) => name.startsWith('slack:group:'))
  return openClients({ botToken, apiUrl, log, names: { members: who.includes('slack:*'), groups } })
}

export const slackScopes = async (client: Parameters<typeof import('../../chat/slack/scopes.ts').inspectScopes>[0]) =>
  (await import('../../chat/slack/scopes.ts')).inspectScopes(client)

/** Starts receiving Slack events into the inbox, and delivering Quorum's messages to Slack. */
export async function openSlack(parts: {
  config: Config
  inbox: Inbox
  runtime: Runtime
  deliver: (sender: ChatSender) => void
  forms: DialogForms
  services: DispatchServices
  note: DialogNoteForm
  clients: NonNullable<Awaited<ReturnType<typeof openSlackClients>>>
  lab: boolean
  tempo: number
}) {
  const { config, inbox, runtime, forms, note, clients, lab, tempo } = parts
  const { connectSlack } = await import('../../chat/slack/slack.ts')
  const { SlackSender } = await import('../../chat/slack/sender.ts')
  const { RateLimiter } = await import('../../chat/slack/pace.ts')

  const { log, recordCrypto } = runtime
  const { botToken, ...access } = config.chat.slack!
  const getStyle = createCardStyleGetter(config, lab)
  const readHome = new HomeReader(parts.services, runtime, getStyle).read

  const slack = await connectSlack({
    ...access,
    botToken: botToken!,
    clients,
    inbox,
    forms,
    note,
    cardKeys: createCardKeys((event) => recordCrypto.name(event)),
    readHome,
    log,
  })

  // `tempo` is 1 except in tests, where it speeds up the clock to shorten rate limit waits.
  const pace = new RateLimiter(() => steadyNow() * tempo)
  const sender = new SlackSender({
    clients,
    pace,
    getStyle,
    findRequester: async (job) => (await runtime.jobStore.record(job))?.requester,
    refuseUnseenApproval: (card) => refuseUnseenApproval(card, parts.services),
  })
  parts.deliver(withUndeliveredReports(sender, runtime))
  return slack
}
