/**
 * Registers the handlers for everything that people do in Slack, and handles the slash command `/pve` itself.
 *
 * Handlers do not run commands. They store the event in Quorum's inbox in Redis, from which it is handled even after a
 * crash. Slack shows an error unless it gets an acknowledgement within 3 s, so there are also catch-alls for events
 * that Quorum has no use for.
 */
import type { App, webApi } from '@slack/bolt'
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

/**
 * Receives what people type and click. Commands, submitted forms and clicks that open no dialog are stored before they
 * are acknowledged; Bolt acknowledges messages at once.
 */
export function listen(app: App, ports: ListenPorts): void {
  ignoreOtherWorkspaces(app, ports)
  listenToCommands(app, ports)
  listenToMessages(app, ports)
  listenToButtons(app, ports)
  listenToDialogs(app, ports)
  app.shortcut(/.*/, ({ ack }) => ack())
}

interface WorkspaceIds {
  team_id?: string
  team?: { id?: string } | null
  view?: { app_installed_team_id?: string }
  authorizations?: { team_id?: string | null }[]
}

/** The app may be installed in other workspaces too, and shared channels have members of others. */
function ignoreOtherWorkspaces(app: App, { membership, log }: ListenPorts): void {
  app.use(async (args) => {
    const { team_id, team, view, authorizations = [] } = args.body as WorkspaceIds
    const ids = [
      team_id,
      team?.id,
      view?.app_installed_team_id,
      ...authorizations.map((authorization) => authorization.team_id),
    ]
    const teams = ids.filter((id) => typeof id === 'string')

    const ourTeam = membership.self?.team
    const isUnknown = ourTeam === undefined || teams.length === 0
    if (isUnknown || teams.includes(ourTeam)) return args.next()

    log.warn({ teams }, 'an event from another Slack workspace was ignored')
    await (args as { ack?: () => Promise<void> }).ack?.()
  })
}

function listenToCommands(app: App, ports: ListenPorts): void {
  const { inbox, membership, log, responses } = ports
  app.command(/.*/, async ({ ack, command }) => {
    const locales = await membership.localesOf(command.user_id)
    const typedLine: TypedLine = {
      event: `slack:${command.team_id}:${command.trigger_id}`,
      identity: identityOf(command.user_id),
      target: targetOf(command.channel_id),
      text: readTyped(command.text) || 'help',
      locales,
    }
    responses.keep(ports.cardKeys.forLine(typedLine.event), command.response_url, command.user_id)

    try {
      await inbox.said(typedLine)
    } catch (error) {
      log.error({ error: (error as Error).message }, 'a command from Slack could not be stored')
      return ack({ response_type: 'ephemeral', text: translate('notStored', locales) })
    }

    await ack()
    // If this fails, the card has a button that opens the same dialog.
    await openDialog(ports, command.trigger_id, typedLine.target, () => ports.forms.prepare(typedLine))
  })
}
