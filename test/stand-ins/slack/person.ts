/**
 * Lets tests act as a Slack user: type slash commands, click buttons, pick from menus and mention the bot. Each action
 * builds the payload that Slack would send, delivers it to the app, and resolves with the app's acknowledgement.
 */
import { randomUUID } from 'node:crypto'
import { STRANGER_TEAM_ID } from './answers.ts'
import type { Deliver, Delivery, Retry } from './delivery.ts'
import { checkOptions } from './element-limits.ts'
import { findElement, type PlacedElement, type Target } from './elements.ts'
import { type Fields, fields, list } from './fields.ts'
import { chosen, draftState, type FieldValue } from './form-values.ts'
import type { Place } from './limits.ts'
import type { ResponseUrls } from './response-url.ts'
import type { SlackMessage, Transcript } from './transcript.ts'
import type { Triggers } from './triggers.ts'
import { APP_ID, BOT_ID, BOT_USER_ID, type Workspace } from './workspace.ts'

export interface PersonParts {
  workspace: Workspace
  transcript: Transcript
  triggers: Triggers
  responseUrls: ResponseUrls
  deliver: Deliver
  now: () => number
}

/** The actions of a Slack user. Users and channels can be given by name or ID. */
export interface Person {
  /** Types a slash command. If the acknowledgement contains a message, it is shown as it would be in Slack. */
  slash(command: string, text: string, at: { user: string; channel: string }): Promise<Delivery>
  /** Presses a button, accepting any confirm dialog. `actionId` is its `action_id`, a prefix of that, or its label. */
  click(at: { user: string; target: Target; actionId: string }): Promise<Delivery>
  /**
   * Picks from a menu in a message. For a menu in a modal, pass the value to `submit` instead.
   *
   * A menu keeps a user's selection until its message is redrawn, and until then Slack ignores the same selection, so
   * the result is `dropped`. An overflow menu keeps no selection.
   */
  select(at: { user: string; target: Target; actionId: string; value: FieldValue }): Promise<Delivery | 'dropped'>
  /** Types into a menu whose options come from the app. The result's `options` are the bot's suggestions. */
  suggest(at: {
    user: string
    target: Target
    actionId: string
    value: string
  }): Promise<Delivery & { options: Fields[] }>
  /** Posts a message that mentions the bot. The result's `ts` identifies that message. */
  mention(at: { user: string; channel: string; text: string; threadTs?: string }): Promise<Delivery & { ts: string }>
  /** Sends the bot a direct message. Slack sends no `app_mention` for these, even if they mention the bot. */
  directMessage(at: { user: string; text: string; subtype?: string }): Promise<Delivery>
  /** Replaces the text of the message from an earlier `mention` or `directMessage`, as its author. */
  editMessage(delivery: Delivery, text: string): Promise<Delivery>
  /** Sends any other Events API event. */
  event(event: Fields): Promise<Delivery>
  /** Sends the same payload again, as Slack does when an acknowledgement is lost. */
  redeliver(delivery: Delivery, retry?: Retry): Promise<Delivery>
}

/** Returns the fields that interaction payloads have in common: the user, the team and the app. */
export function envelopeOf({ workspace }: PersonParts, userId: string): Fields {
  const { id, name, isStranger } = workspace.user(userId)
  const teamId = isStranger ? STRANGER_TEAM_ID : workspace.teamId
  return {
    user: { id, username: name, name, team_id: teamId },
    team: { id: workspace.teamId, domain: workspace.teamDomain },
    api_app_id: APP_ID,
    token: 'not-a-secret',
    enterprise: null,
    is_enterprise_install: false,
  }
}

function channelName(workspace: Workspace, channelId: string): string {
  if (channelId.startsWith('D')) return 'directmessage'
  const known = [...workspace.channels.values()].find(({ id }) => id === channelId)
  return known?.isPrivate ? 'privategroup' : (known?.name ?? 'unknown')
}

/** Gives each long URL a shortened label, as Slack's client does when one is pasted. */
const withShortenedLinks = (text: string): string =>
  text.replace(/(?<![<|])https?:\/\/[^\s<>|]{80,}/g, (url) => `<${url}|${url.slice(0, 50)}[…]${url.slice(-20)}>`)

/** Returns a message in the form that it has in an interaction payload. */
function messagePayload({ ts, text, blocks, threadTs, attachments, metadata }: SlackMessage): Fields {
  const thread = threadTs ? { thread_ts: threadTs } : {}
  const author = { user: BOT_USER_ID, bot_id: BOT_ID, app_id: APP_ID }
  return { type: 'message', ...author, ts, text, blocks, attachments, metadata, ...thread }
}

/**
 * Returns the payload fields that say where an interaction happened. Slack omits the content of an ephemeral message.
 */
function placePayload(parts: PersonParts, target: Target, userId: string): Fields {
  if (target.kind === 'view') {
    const state = { values: draftState(target.blocks, target.typed) }
    return { container: { type: 'view', view_id: target.id }, view: { ...target.raw, state } }
  }
  const { workspace, responseUrls } = parts
  const isEphemeral = target.kind === 'ephemeral'
  const thread = target.threadTs ? { thread_ts: target.threadTs } : {}
  const place = { channel_id: target.channel, message_ts: target.ts, is_ephemeral: isEphemeral, ...thread }
  return {
    container: { type: 'message', ...place },
    channel: { id: target.channel, name: channelName(workspace, target.channel) },
    ...(isEphemeral ? {} : { message: messagePayload(target) }),
    response_url: responseUrls.issue({ user: userId, channel: target.channel, of: target }),
  }
}

export function createPerson(parts: PersonParts): Person {
  const { workspace, transcript, triggers, responseUrls, deliver } = parts
  const timestamp = () => (parts.now() / 1000).toFixed(6)

  /** The current menu selections in each target. Slack includes them as `state.values` in every later action. */
  const picked = new WeakMap<Target, Record<string, Fields>>()

  function storeSelection(target: Target, { block, actionId, element }: PlacedElement, choice: Fields): void {
    const values = picked.get(target) ?? {}
    const blockId = String(block.block_id)
    const inBlock = { ...values[blockId], [actionId]: { type: element.type, ...choice } }
    picked.set(target, { ...values, [blockId]: inBlock })
  }

  /** Each user's last selection in each menu. An edit replaces a message's element objects, which resets its menus. */
  const picksByMenu = new WeakMap<Fields, Map<string, string>>()

  function keepPick(user: string, menu: Fields, choice: Fields): 'changed' | 'unchanged' {
    const { id } = workspace.user(user)
    const picks = picksByMenu.get(menu) ?? new Map<string, string>()
    if (picks.get(id) === JSON.stringify(choice)) return 'unchanged'

    if (menu.type !== 'overflow') picksByMenu.set(menu, picks.set(id, JSON.stringify(choice)))
    return 'changed'
  }

  async function sendBlockAction(
    user: string,
    target: Target,
    placed: PlacedElement,
    choice: Fields,
  ): Promise<Delivery> {
    const { id } = workspace.user(user)
    const { element, block, actionId } = placed
    const common = { type: element.type, action_id: actionId, block_id: block.block_id, action_ts: timestamp() }
    const payload = {
      type: 'block_actions',
      ...envelopeOf(parts, user),
      ...placePayload(parts, target, id),
      trigger_id: triggers.issue(id, target.kind === 'view' ? target.id : undefined),
      state: { values: picked.get(target) ?? {} },
      actions: [{ ...common, ...choice }],
    }
    return deliver('interactive', payload)
  }

  function event(inner: Fields): Promise<Delivery> {
    const authorization = { enterprise_id: null, team_id: workspace.teamId, user_id: BOT_USER_ID, is_bot: true }
    return deliver('events_api', {
      type: 'event_callback',
      token: 'not-a-secret',
      team_id: workspace.teamId,
      api_app_id: APP_ID,
      event: inner,
      event_id: `Ev${randomUUID().replaceAll('-', '').slice(0, 10).toUpperCase()}`,
      event_time: Math.floor(parts.now() / 1000),
      authorizations: [{ ...authorization, is_enterprise_install: false }],
      is_ext_shared_channel: false,
    })
  }

  return {
    event,
    async slash(command, text, at) {
      const { id, name } = workspace.user(at.user)
      const channel = workspace.channelId(at.channel)
      const { team, user: _, enterprise: __, ...common } = envelopeOf(parts, at.user)
      const delivery = await deliver('slash_commands', {
        ...common,
        team_id: fields(team).id,
        team_domain: fields(team).domain,
        channel_id: channel,
        channel_name: channelName(workspace, channel),
        user_id: id,
        user_name: name,
        command,
        text,
        response_url: responseUrls.issue({ user: id, channel }),
        trigger_id: triggers.issue(id),
      })
      const ack = fields(delivery.ack)
      if (ack.text || ack.blocks) await responseUrls.show('ack', { user: id, channel }, ack)
      return delivery
    },
    click({ user, target, actionId }) {
      const placed = findElement(target, actionId)
      return sendBlockAction(user, target, placed, { text: placed.element.text, value: placed.element.value })
    },
    async select({ user, target, actionId, value }) {
      const placed = findElement(target, actionId)
      const choice = chosen(placed.element, value)
      if (keepPick(user, placed.element, choice) === 'unchanged') return 'dropped'

      storeSelection(target, placed, choice)
      if (target.kind === 'view' && placed.block.type === 'input') {
        target.typed[String(placed.block.block_id)] = value
        if (placed.block.dispatch_action !== true) return 'dropped'
      }
      return sendBlockAction(user, target, placed, choice)
    },
    async suggest({ user, target, actionId, value }) {
      const { block, actionId: action_id } = findElement(target, actionId)
      const { response_url: _, ...place } = placePayload(parts, target, workspace.user(user).id)
      const request = { type: 'block_suggestion', action_id, block_id: block.block_id, value }
      const delivery = await deliver('interactive', { ...request, ...envelopeOf(parts, user), ...place })
      const groups = list(fields(delivery.ack).option_groups).map(fields)
      const options = [fields(delivery.ack), ...groups].flatMap((holder) => list(holder.options).map(fields))
      const validation: Place = { path: `suggestions for ${action_id}`, problems: [] }
      if (options.length > 0) checkOptions(validation, options, 100)
      transcript.violations.push(...validation.problems)
      return { ...delivery, options }
    },
    async mention({ user, channel, text, threadTs }) {
      const { id, name } = workspace.user(user)
      const place = workspace.channelId(channel)
      const thread = threadTs ? { thread_ts: threadTs } : {}
      const messageFields = { text: `<@${BOT_USER_ID}> ${withShortenedLinks(text)}`, ...thread }
      const posted = await workspace.call('chat.postMessage', { channel: place, ...messageFields }, name)
      transcript.put(place, fields(posted.message))
      const ts = String(posted.ts)
      const where = { channel: place, ts, event_ts: ts, team: workspace.teamId }
      return { ...(await event({ type: 'app_mention', user: id, ...messageFields, ...where })), ts }
    },
    async directMessage({ user, ...message }) {
      const { id } = workspace.user(user)
      const channel = fields((await workspace.call('conversations.open', { users: id })).channel).id
      return event({ type: 'message', channel_type: 'im', channel, user: id, ...message, ts: timestamp() })
    },
    editMessage({ payload }, text) {
      const before = fields(payload.event)
      const message = { ...before, text, edited: { user: before.user, ts: timestamp() } }
      if (before.type === 'app_mention') return event(message)
      const change = { subtype: 'message_changed', message, previous_message: before, ts: timestamp() }
      return event({ type: 'message', channel_type: 'im', channel: before.channel, ...change })
    },
    redeliver: ({ kind, payload }, retry = { num: 1, reason: 'timeout' }) => deliver(kind, payload, retry),
  }
}
