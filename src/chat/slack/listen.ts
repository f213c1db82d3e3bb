/**
 * Registers the handlers for everything that people do in Slack, once at the bot's start, and handles `/pve` itself.
 *
 * Handlers do not run commands. They store the event in the inbox, from which it is handled even after a crash. Slack
 * shows the person an error unless the event is acknowledged within 3 s, so even ignored events are acknowledged.
 */
import type { App, SlackCommandMiddlewareArgs, webApi } from '@slack/bolt'
import type { CardKeys } from '../../core/cards/card-keys.ts'
import type { Log } from '../../core/log.ts'
import type { Forms, OpenForm } from '../../dialog/forms.ts'
import type { Click, TypedLine } from '../../orders/events.ts'
import { translate } from '../texts.ts'
import { listenToButtons } from './buttons.ts'
import { listenToDialogs, openDialog } from './dialogs.ts'
import type { SlackHealth } from './health.ts'
import type { SlackMembership } from './membership.ts'
import { listenToMessages } from './messages.ts'
import { identityOf, targetOf } from './place.ts'
import type { ResponseUrls } from './response-urls.ts'
import { readTyped } from './texts.ts'

export interface ListenPorts {
  inbox: { said(event: TypedLine): Promise<void>; clicked(event: Click): Promise<void> }
  forms: Pick<Forms, 'prepare' | 'reopen' | 'check' | 'choices' | 'waits'>
  /** The dialog for a note on the incident of a card. */
  note(click: Pick<Click, 'card' | 'identity' | 'target' | 'locales'>): Promise<OpenForm | undefined>
  interactive: webApi.WebClient
  membership: SlackMembership
  health: SlackHealth
  responses: ResponseUrls
  cardKeys: CardKeys
  log: Log
}

export function listen(app: App, ports: ListenPorts): void {
  ignoreOtherWorkspaces(app, ports)
  app.command(/.*/, (request) => handleSlashCommand(request, ports))
  listenToMessages(app, ports)
  listenToButtons(app, ports)
  listenToDialogs(app, ports)
  // Quorum has no shortcuts. One that an admin has added to the app is only acknowledged.
  app.shortcut(/.*/, ({ ack }) => ack())
}

async function handleSlashCommand({ ack, command }: SlackCommandMiddlewareArgs, ports: ListenPorts): Promise<void> {
  const line: TypedLine = {
    // Slack repeats the `trigger_id` when it delivers a command twice, so the inbox can deduplicate by this id.
    event: `slack:${command.team_id}:${command.trigger_id}`,
    identity: identityOf(command.user_id),
    target: targetOf(command.channel_id),
    text: readTyped(command.text) || 'help',
    // This lookup has a short timeout and never throws. Without an answer, the default language is used.
    locales: await ports.membership.localesOf(command.user_id),
  }
  // Where the bot may not post, the answer goes to this URL. It is kept first, since a stored line is answered at once.
  ports.responses.keep(ports.cardKeys.forLine(line.event), command.response_url, command.user_id)

  // The line is stored before it is acknowledged. Otherwise a crash in between would lose it without any error.
  try {
    await ports.inbox.said(line)
  } catch (error) {
    ports.log.error({ error: (error as Error).message }, 'a command from Slack could not be stored')
    return ack({ response_type: 'ephemeral', text: translate('notStored', line.locales) })
  }
  await ack()

  // A line that lacks arguments gets a dialog. The `trigger_id` expires after 3 s, so this cannot wait for the inbox.
  // A dialog that fails or comes too late is only logged: the line's card has a button that opens it.
  await openDialog(ports, command.trigger_id, line.target, () => ports.forms.prepare(line))
}

/** The app may be installed in other workspaces too, whose people must not reach this installation's clusters. */
function ignoreOtherWorkspaces(app: App, { membership, log }: ListenPorts): void {
  app.use(async (request) => {
    const teams = listWorkspaces(request.body as EventBody)
    const ourTeam = membership.self?.team

    // If Slack was down at the start, our own id is not known yet. The event passes, and roles still apply to it.
    const cannotTell = ourTeam === undefined || teams.length === 0
    if (cannotTell || teams.includes(ourTeam)) return request.next()

    log.warn({ teams }, 'an event from another Slack workspace was ignored')
    await (request as { ack?: () => Promise<void> }).ack?.()
  })
}

interface EventBody {
  team_id?: string
  team?: { id?: string } | null
  view?: { app_installed_team_id?: string }
  authorizations?: { team_id?: string | null }[]
}

/** Each kind of event names its workspace ("team") in another field. An event from a shared channel can name several. */
function listWorkspaces({ team_id, team, view, authorizations = [] }: EventBody): string[] {
  const authorizedIds = authorizations.map((authorization) => authorization.team_id)
  return [team_id, team?.id, view?.app_installed_team_id, ...authorizedIds].filter((id) => typeof id === 'string')
}
