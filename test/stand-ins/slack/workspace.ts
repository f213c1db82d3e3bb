/**
 * Starts the npm package `emulate` as the backend of the fake Slack server, seeded with a test's users and channels.
 * Tests refer to those by name, and this file maps the names to the IDs that emulate assigned.
 */
import { createEmulator } from 'emulate'
import { type Fields, fields, list, string } from './fields.ts'

/** A user or another bot in the workspace. By default, a full member. */
export interface StandInUser {
  name: string
  /** As in Slack, `users.info` only returns this if `include_locale` is set. */
  locale?: string
  tz?: string
  isRestricted?: boolean
  isUltraRestricted?: boolean
  isBot?: boolean
  /** Whether the user belongs to another workspace. */
  isStranger?: boolean
  deleted?: boolean
  /**
   * Makes this an Enterprise Grid user, who has no `team_id`, and belongs to our workspace or only to a sibling one.
   */
  grid?: 'member' | 'sibling'
}

export interface StandInChannel {
  name: string
  isPrivate?: boolean
  /** Set to `false` if the bot hasn't been invited to the channel. */
  hasBot?: boolean
}

export interface WorkspaceOptions {
  users: StandInUser[]
  channels: StandInChannel[]
  scopes: string[]
  strictScopes: boolean
}

export const APP_ID = 'A0QUORUM0'
export const BOT_ID = 'B0QUORUM0'
export const BOT_USER_ID = 'U0QUORUM0'
export const BOT_TOKEN = 'xoxb-stand-in-bot'
/**
 * The tokens with which the bot's calls reach emulate in turn. Emulate imitates GitHub's limit of 5,000 calls an hour
 * for each token, even as Slack, which has no such limit. A whole run of the access sweep makes more calls than that.
 */
export const FORWARDING_TOKENS = Array.from({ length: 10 }, (_, index) => `${BOT_TOKEN}-${index}`)
/** A bot token with all scopes for the server's own calls, so that tests of missing scopes don't affect those calls. */
const INTERNAL_TOKEN = 'xoxb-stand-in-own'
const TEAM_DOMAIN = 'quorum'

/** A running instance of emulate's Slack Web API. The maps are keyed by name. */
export interface Workspace {
  url: string
  teamId: string
  teamDomain: string
  users: ReadonlyMap<string, StandInUser & { id: string }>
  channels: ReadonlyMap<string, StandInChannel & { id: string }>
  /** Looks up a user by name or ID. Throws if there is none. */
  user(nameOrId: string): StandInUser & { id: string }
  channelId(nameOrId: string): string
  /**
   * Calls a method as the bot with all scopes, or as the user named `asUser`. Throws if the response has `ok: false`.
   */
  call(method: string, args: Fields, asUser?: string): Promise<Fields>
  close(): Promise<void>
}

function seed(options: WorkspaceOptions) {
  const bot = { app_id: APP_ID, bot_id: BOT_ID, bot_user_id: BOT_USER_ID }
  return {
    slack: {
      team: { name: 'Quorum', domain: TEAM_DOMAIN },
      users: options.users.map(({ name }) => ({ name })),
      channels: options.channels.map(({ name, isPrivate }) => ({ name, is_private: isPrivate ?? false })),
      oauth_apps: [
        { ...bot, client_id: 'c', client_secret: 's', name: 'Quorum', bot_name: 'quorum', redirect_uris: [] },
      ],
      tokens: [
        ...[BOT_TOKEN, ...FORWARDING_TOKENS].map((token) => ({
          ...bot,
          token,
          type: 'bot',
          user_id: BOT_USER_ID,
          scopes: options.scopes,
        })),
        { ...bot, token: INTERNAL_TOKEN, type: 'bot', user_id: BOT_USER_ID },
        ...['admin', ...options.users.map(({ name }) => name)].map((name) => ({ token: `xoxp-${name}`, user: name })),
      ],
      strict_scopes: options.strictScopes,
    },
  }
}

async function post(url: string, method: string, args: Fields, token: string): Promise<Fields> {
  const headers = { 'content-type': 'application/json', authorization: `Bearer ${token}` }
  const response = await fetch(`${url}/api/${method}`, { method: 'POST', headers, body: JSON.stringify(args) })
  const answer = fields(await response.json())
  if (answer.ok !== true) throw new Error(`emulate refused ${method}: ${JSON.stringify(answer)}`)
  return answer
}

/** Returns the test's users or channels by name, each with the ID that it has in emulate's list. */
function withIds<T extends { name: string }>(named: T[], listed: unknown): Map<string, T & { id: string }> {
  const ids = new Map(list(listed).map((item) => [string(fields(item).name), string(fields(item).id)]))
  return new Map(named.map((item) => [item.name, { ...item, id: ids.get(item.name) ?? '' }]))
}

/**
 * Invites those of the `wanted` users who aren't in the channel yet. Emulate doesn't add the bot to any channel, and
 * adds nobody to its built-in `general`.
 */
async function inviteMissing(url: string, channel: string, wanted: string[]): Promise<void> {
  const { members } = await post(url, 'conversations.members', { channel, limit: 1000 }, 'xoxp-admin')
  const missing = wanted.filter((id) => !list(members).includes(id))
  const users = missing.join(',')
  if (missing.length > 0) await post(url, 'conversations.invite', { channel, users }, 'xoxp-admin')
}

export async function startWorkspace(options: WorkspaceOptions): Promise<Workspace> {
  const emulator = await createEmulator({ service: 'slack', port: 0, seed: seed(options) })
  const { url } = emulator
  const listed = await post(url, 'users.list', { limit: 1000 }, INTERNAL_TOKEN)
  const types = 'public_channel,private_channel'
  const conversations = await post(url, 'conversations.list', { limit: 1000, types }, 'xoxp-admin')
  const users = withIds(options.users, listed.members)
  const channels = withIds(options.channels, conversations.channels)
  const people = [...users.values()].map(({ id }) => id)
  for (const { id, hasBot } of channels.values())
    await inviteMissing(url, id, hasBot === false ? people : [...people, BOT_USER_ID])
  const info = fields((await post(url, 'team.info', {}, INTERNAL_TOKEN)).team)
  return {
    url,
    teamId: string(info.id),
    teamDomain: TEAM_DOMAIN,
    users,
    channels,
    user(nameOrId) {
      const found = users.get(nameOrId) ?? [...users.values()].find(({ id }) => id === nameOrId)
      if (!found) throw new Error(`the stand-in has no user ${nameOrId}`)
      return found
    },
    channelId(nameOrId) {
      const id = channels.get(nameOrId)?.id ?? nameOrId
      if (!/^[CDG][A-Z0-9]+$/.test(id)) throw new Error(`the stand-in has no channel ${nameOrId}`)
      return id
    },
    call: (method, args, asUser) => post(url, method, args, asUser === undefined ? INTERNAL_TOKEN : `xoxp-${asUser}`),
    close: () => emulator.close(),
  }
}
