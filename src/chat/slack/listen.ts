/**
 * Registers the handlers for all Slack events when the bot starts, and handles the `/pve` slash command.
 *
 * The handlers don't run commands. They store each event in the inbox queue, so that it's processed even after a crash.
 * Slack shows the user an error if an event isn't acknowledged within 3 seconds, so we also acknowledge the events that
 * we ignore.
 */
import type { App, SlackCommandMiddlewareArgs, SlashCommand, webApi } from '@slack/bolt'
import type { CardKeys } from '../../core/cards/card-keys.ts'
import type { Log } from '../../core/log.ts'
import type { Forms, OpenForm } from '../../dialog/forms.ts'
import type { Click, TypedLine } from '../../orders/events.ts'
import { translate } from '../texts.ts'
import { listenToButtons } from './buttons.ts'
import { listenToDialogs, openDialog } from './dialogs.ts'
import type { SlackHealth } from './health.ts'
import { identityOf, targetOf } from './location.ts'
import type { SlackMembership } from './membership.ts'
import { listenToMessages } from './messages.ts'
import type { ResponseUrls } from './response-urls.ts'
import { readTyped } from './texts.ts'

export interface ListenPorts {
  /** Stores a typed message (`said`) or a click (`clicked`) for processing. */
  inbox: { said(event: TypedLine): Promise<void>; clicked(event: Click): Promise<void> }
  forms: Pick<Forms, 'prepare' | 'reopen' | 'check' | 'choices' | 'waits'>
  /** Returns the dialog for adding a note to the incident that a card shows. */
  note(click: Pick<Click, 'card' | 'identity' | 'target' | 'locales'>): Promise<OpenForm | undefined>
  /** The client with a short timeout, for calls that a user is waiting for, such as opening a dialog. */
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
  // Quorum doesn't define any shortcuts. If an admin has added one to the Slack app, just acknowledge it.
  app.shortcut(/.*/, ({ ack }) => ack())
}

async function handleSlashCommand({ ack, command }: SlackCommandMiddlewareArgs, ports: ListenPorts): Promise<void> {
  const line = await toTypedLine(command, ports.membership)

  // Save the response URL, which we reply to in channels where the bot can't post. Do this first, because the reply can
  // be ready as soon as the command is in the inbox.
  const replyCardKey = ports.cardKeys.forLine(line.event)
  ports.responses.keep(replyCardKey, command.response_url, command.user_id)

  // Store the command before acknowledging it. Otherwise a crash in between would silently lose it.
  try {
    await ports.inbox.said(line)
  } catch (error) {
    ports.log.error({ error: (error as Error).message }, 'a command from Slack could not be stored')
    return ack({ response_type: 'ephemeral', text: translate('notStored', line.locales) })
  }
  await ack()

  // Open a dialog if arguments are missing. This can't go through the inbox, because the `trigger_id` expires after 3
  // seconds. If the dialog fails or is too late, we only log it, since the command's card has a button that opens it.
  await openDialog(ports, command.trigger_id, line.target, () => ports.forms.prepare(line))
}

async function toTypedLine(command: SlashCommand, membership: SlackMembership): Promise<TypedLine> {
  return {
    // Slack reuses the `trigger_id` when it delivers a command twice, so the inbox can deduplicate on this ID.
    event: `slack:${command.team_id}:${command.trigger_id}`,
    identity: identityOf(command.user_id),
    // The channel in which we reply.
    target: targetOf(command.channel_id),
    // `/pve` by itself shows the help.
    text: readTyped(command.text) || 'help',
    // This lookup has a short timeout and never throws. If Slack doesn't respond, we fall back to the default language.
    locales: await membership.localesOf(command.user_id),
  }
}

/**
 * Adds a middleware that drops events from other Slack workspaces. The app may be installed there too, but their users
 * must not be able to reach our clusters.
 */
function ignoreOtherWorkspaces(app: App, { membership, log }: ListenPorts): void {
  app.use(async (request) => {
    const teams = listWorkspaces(request.body as EventBody)
    const ourTeam = membership.self?.team

    // Let the event through if we can't tell, as when Slack was down at startup. The usual role checks still apply.
    const cannotTell = ourTeam === undefined || teams.length === 0
    if (cannotTell || teams.includes(ourTeam)) return request.next()

    log.warn({ teams }, 'an event from another Slack workspace was ignored')
    // Slack's SDK has already acknowledged the kinds of events that come without `ack`.
    if ('ack' in request) await request.ack?.()
  })
}

interface EventBody {
  team_id?: string
  team?: { id?: string } | null
  view?: { app_installed_team_id?: string }
  authorizations?: { team_id?: string | null }[]
}

/**
 * Returns the IDs of the workspaces ("teams") that an event mentions. Each kind of event uses a different field, and an
 * event from a shared channel can mention several.
 */
function listWorkspaces({ team_id, team, view, authorizations = [] }: EventBody): string[] {
  const authorizedIds = authorizations.map((authorization) => authorization.team_id)
  return [team_id, team?.id, view?.app_installed_team_id, ...authorizedIds].filter((id) => typeof id === 'string')
}
